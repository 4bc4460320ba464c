/** Records each test process that passed, for `--resume` and `--save-durations`. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Durations } from './durations.ts';

const RESULTS_FILE = '.build/test-results.jsonl';

export interface PassedRun {
  readonly files: readonly string[];
  readonly passed: number;
  /** The summary lines of its skipped tests. */
  readonly skipped: readonly string[];
  readonly seconds: number;
}

interface Entry extends PassedRun {
  readonly name: string;
  /** Null if the checkout had uncommitted changes. */
  readonly commit: string | null;
}

/** The commit that is checked out; null if there are uncommitted changes or no repository. */
export function cleanCommit(folder = '.'): string | null {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: folder, encoding: 'utf8' });
  const changes = git('status', '--porcelain');
  return changes.status === 0 && changes.stdout === '' ? git('rev-parse', 'HEAD').stdout.trim() : null;
}

export class Results {
  readonly #file: string;
  readonly #currentCommit: () => string | null;
  readonly #startCommit: string | null;

  constructor(file = RESULTS_FILE, currentCommit = cleanCommit) {
    this.#file = file;
    this.#currentCommit = currentCommit;
    this.#startCommit = currentCommit();
  }

  get canResume(): boolean {
    return this.#startCommit !== null;
  }

  /** `run` is null for a failure, which cancels an earlier pass at the same commit. */
  record(name: string, run: PassedRun | null): void {
    // A pass proves nothing about the commit if the checkout has changed since the program was built.
    const commit = run === null || this.#currentCommit() === this.#startCommit ? this.#startCommit : null;
    const entry = run === null ? { name, commit, hasFailed: true } : { name, commit, ...run };
    mkdirSync(dirname(this.#file), { recursive: true });
    appendFileSync(this.#file, `${JSON.stringify(entry)}\n`);
  }

  /** The processes whose latest run at this commit passed, by name. */
  passedAtCommit(): Map<string, PassedRun> {
    const passed = new Map<string, PassedRun>();
    for (const entry of this.#entries()) {
      if (entry.commit === null || entry.commit !== this.#startCommit) continue;
      if ('hasFailed' in entry) passed.delete(entry.name);
      else passed.set(entry.name, entry);
    }
    return passed;
  }

  /** The duration of each process's latest pass, at any commit. */
  durations(): Durations {
    return new Map(
      this.#entries().flatMap((entry) => ('hasFailed' in entry ? [] : [[entry.name, entry.seconds]])),
    );
  }

  #entries(): (Entry | (Pick<Entry, 'name' | 'commit'> & { hasFailed: true }))[] {
    if (!existsSync(this.#file)) return [];
    return readFileSync(this.#file, 'utf8')
      .split('\n')
      .flatMap((line) => {
        try {
          return [JSON.parse(line)];
        } catch {
          return []; // The last line is empty, or was cut off by a crash.
        }
      });
  }
}
