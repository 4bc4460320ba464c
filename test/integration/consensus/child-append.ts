/**
 * A writer process that tests kill, trace or starve of disk space. It opens the log in argv[2], appends to it, and
 * prints each step.
 *
 *   argv[3]  one: one append at a time; many: WRITERS concurrent appends, forever
 *   argv[4]  with `event`: the number of appends; a failed append is reported and not retried
 *
 * Output lines: `open <head>`, `call <n>`, `ack <n> <position> <id>`, `fail <n> <code>`, `status <writable> <head>
 * <reason>`.
 */
import { writeSync } from 'node:fs';
import type { LogError } from '#consensus/event-log.ts';
import { draft, openLog } from '#test/support/consensus/scratch-log.ts';

const WRITERS = 8;

const [, , folder, mode, count] = process.argv;
const printLine = (...words: unknown[]): void => {
  writeSync(1, `${words.join(' ')}\n`);
};

const log = await openLog(folder!, { freeBytesMin: 0 });
printLine('open', log.status().localHead);
let n = 0;

async function appendOne(): Promise<void> {
  const sequence = ++n;
  const event = draft(`thing/${sequence % 5}`, { payload: Buffer.alloc(sequence % 700, 0x61) });
  printLine('call', sequence);
  try {
    const { first } = await log.append([event], { expect: 'any' });
    printLine('ack', sequence, first, event.id);
  } catch (error) {
    printLine('fail', sequence, (error as LogError).code);
  }
}

async function appendForEver(): Promise<never> {
  for (;;) await appendOne();
}

if (mode === 'many') await Promise.all(Array.from({ length: WRITERS }, appendForEver));
for (let i = 0; i < Number(count); i++) await appendOne();
const { writable, localHead, reason } = log.status();
printLine('status', writable, localHead, reason);
process.exit(0); // Simulates a crash: nothing is closed.
