/** How long each test process takes. The figures are committed, so that every machine orders and shards alike. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const DURATIONS_FILE = new URL('../../durations.tsv', import.meta.url);

/** Assumed for a file that has not been timed yet. Too high is harmless: the file merely starts early. */
const DEFAULT_SECONDS = 30;

/** Seconds by test file, or by folder for unit tests that share a process. */
export type Durations = ReadonlyMap<string, number>;

export function readDurations(): Durations {
  const rows = readFileSync(DURATIONS_FILE, 'utf8').matchAll(/^(\S+)\t(\d+)$/gm);
  return new Map(Array.from(rows, ([, name, seconds]) => [name, Number(seconds)]));
}

/** Adds the measurements to the committed figures, and drops those of deleted tests. */
export function saveDurations(measured: Durations): void {
  const rows = [...new Map([...readDurations(), ...measured])]
    .filter(([name]) => existsSync(name))
    .map(([name, seconds]) => `${name}\t${Math.ceil(seconds)}\n`);
  writeFileSync(DURATIONS_FILE, rows.sort().join(''));
}

function totalSeconds(names: readonly string[], durations: Durations): number {
  return names.reduce((sum, name) => sum + (durations.get(name) ?? DEFAULT_SECONDS), 0);
}

/** A long file that started last would leave the other cores idle. */
export function longestFirst(names: readonly string[], durations: Durations): string[] {
  return names.toSorted((a, b) => totalSeconds([b], durations) - totalSeconds([a], durations));
}

/** Splits the files into shards that take about equally long. */
export function splitByDuration(files: readonly string[], count: number, durations: Durations): string[][] {
  const shards = Array.from({ length: count }, (): string[] => []);
  for (const file of longestFirst(files, durations)) {
    const totals = shards.map((shard) => totalSeconds(shard, durations));
    shards[totals.indexOf(Math.min(...totals))].push(file);
  }
  return shards;
}
