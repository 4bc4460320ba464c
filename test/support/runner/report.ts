/** Prints results as they come: a line for each file or check, the details of each failure, and the totals. */
import { relative, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { spec, type TestEvent } from 'node:test/reporters';
import type { PassedRun } from './results.ts';

/** Limits a failure's message in the summary, because a diff of two emails would hide the other failures. */
const SUMMARY_CHARS = 1500;

type TestError = Error & { failureType?: string; signal?: string | null };

interface Counts {
  passed: number;
  failed: number;
  readonly skipped: string[];
}

const secondsSince = (startMs: number): string => `${((performance.now() - startMs) / 1000).toFixed(1)} s`;

/** Node announces the process like a test. It has a result only if it fails, or if none of its tests had one. */
const isProcess = ({ name, file }: { name: string; file?: string | undefined }): boolean =>
  resolve(name) === file;

async function printInFull(events: AsyncIterable<TestEvent> | Iterable<TestEvent>): Promise<void> {
  const text = (Readable.from(events).compose(new spec()) as Readable).setEncoding('utf8');
  for await (const piece of text) process.stdout.write(piece);
}

export class Report {
  readonly #verbose: boolean;
  readonly #isFiltered: boolean;
  readonly #failures: string[] = [];
  readonly #skipped: string[] = [];
  readonly #sections: string[] = [];
  #passed = 0;

  /** `verbose`: print each test, not only each file. `isFiltered`: a file may have no test to run. */
  constructor({ verbose, isFiltered }: { verbose: boolean; isFiltered: boolean }) {
    this.#verbose = verbose;
    this.#isFiltered = isFiltered;
  }

  get hasFailed(): boolean {
    return this.#failures.length > 0;
  }

  async section(name: string, work: () => Promise<void>): Promise<void> {
    const startMs = performance.now();
    console.log(`\n== ${name}`);
    await work();
    this.#sections.push(`${name} ${secondsSince(startMs)}`);
  }

  /** `failure`: the output of a check that failed, or null. */
  check(name: string, failure: string | null, startMs: number): void {
    console.log(failure === null ? `✔ ${name} (${secondsSince(startMs)})` : `${failure}\n✖ ${name}`);
    if (failure !== null) this.#failures.push(`FAILED ${name}\n${failure.slice(0, SUMMARY_CHARS)}`);
  }

  /** Counts a process that passed in an earlier run. */
  resumed(name: string, { passed, skipped }: PassedRun): void {
    this.#passed += passed;
    this.#skipped.push(...skipped);
    console.log(`✔ ${name}: ${passed} ok (earlier run)`);
  }

  /** Reports the events of one test process. */
  async tests(name: string, stream: AsyncIterable<TestEvent>): Promise<Counts> {
    const startMs = performance.now();
    const counts: Counts = { passed: 0, failed: 0, skipped: [] };
    const events = this.#counted(name, stream, counts);
    if (this.#verbose) {
      await printInFull(events);
    } else {
      const all = await Array.fromAsync(events);
      if (counts.failed > 0) await printInFull(all);
      const result =
        counts.failed > 0 ? `✖ ${name}: ${counts.failed} failed` : `✔ ${name}: ${counts.passed} ok`;
      console.log(`${result} (${secondsSince(startMs)})`);
    }
    this.#passed += counts.passed;
    this.#skipped.push(...counts.skipped);
    return counts;
  }

  async *#counted(name: string, stream: AsyncIterable<TestEvent>, counts: Counts): AsyncIterable<TestEvent> {
    const unfinished = new Set<string>();
    for await (const event of stream) {
      if (event.type === 'test:enqueue' && !isProcess(event.data)) unfinished.add(event.data.name);
      if (event.type === 'test:pass' || event.type === 'test:fail') unfinished.delete(event.data.name);
      if (event.type === 'test:pass' && isProcess(event.data)) {
        if (!this.#isFiltered) unfinished.add('(no test reported a result)');
        continue;
      }
      if (event.type === 'test:pass' && (event.data.skip ?? event.data.todo) !== undefined) {
        counts.skipped.push(`SKIPPED ${name}: ${event.data.name} (${event.data.skip ?? 'todo'})`);
      } else if (event.type === 'test:pass' && event.data.details.type !== 'suite') {
        counts.passed += 1;
      } else if (event.type === 'test:fail') {
        const { cause, message, failureType, signal } = event.data.details.error as TestError;
        // A suite fails with its tests, and they fail with its hook. Count and print only the cause.
        if (
          failureType !== 'subtestsFailed' &&
          (failureType !== 'cancelledByParent' || !event.data.nesting)
        ) {
          counts.failed += 1;
          const reason = String((cause as Error | undefined)?.message ?? message).slice(0, SUMMARY_CHARS);
          const { file = name, line } = event.data;
          const test = isProcess(event.data) ? name : `${relative('.', file)}:${line}: ${event.data.name}`;
          this.#failures.push(
            `FAILED ${test}\n${reason}${signal ? ` (${signal})` : ''}\nRerun: npm test -- ${name}`,
          );
        }
      }
      // Events without a file are the totals of the process.
      if (event.data !== undefined && 'file' in event.data && event.data.file !== undefined) yield event;
    }
    if (unfinished.size > 0 && counts.failed === 0) {
      counts.failed += 1;
      this.#failures.push(
        `FAILED ${name}: the process ended before these tests did\n${[...unfinished].join('\n')}`,
      );
    }
  }

  /** Prints the summary. True if nothing failed, and not every test was skipped or filtered out. */
  finish(): boolean {
    const isEmpty = this.#passed === 0 && (this.#isFiltered || this.#skipped.length > 0);
    if (isEmpty && !this.hasFailed) console.log('\nNo test has run.');
    console.log(['', ...this.#skipped, ...this.#failures, `Time: ${this.#sections.join(', ')}`].join('\n'));
    console.log(`${this.#passed} passed, ${this.#failures.length} failed`);
    return !this.hasFailed && !isEmpty;
  }
}
