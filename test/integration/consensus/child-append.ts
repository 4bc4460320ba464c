/**
 * A writer process that tests kill, trace or starve of disk space. It opens the log in argv[2], appends to it, and
 * prints each step.
 *
 *   argv[3]  one: one append at a time; many: WRITERS concurrent appends, forever
 *   argv[4]  with `one`: the number of appends; a failed append is reported and not retried
 *
 * Output lines: `open <head>`, `call <n>`, `ack <n> <position> <id>`, `fail <n> <code>`, `status <writable> <head>
 * <reason>`.
 */
import { writeSync } from 'node:fs';
import type { LogError } from '#consensus/event-log.ts';
import { draft, openLog } from '../../support/consensus/scratch-log.ts';

const WRITERS = 8;

const [, , folder, mode, count] = process.argv;
const say = (...words: unknown[]): void => {
  writeSync(1, `${words.join(' ')}\n`);
};

const log = await openLog(folder!, { freeBytesMin: 0 });
say('open', log.status().localHead);
let n = 0;

async function appendOne(): Promise<void> {
  const mine = ++n;
  const one = draft(`thing/${mine % 5}`, { payload: Buffer.alloc(mine % 700, 0x61) });
  say('call', mine);
  try {
    const { first } = await log.append([one], { expect: 'any' });
    say('ack', mine, first, one.id);
  } catch (error) {
    say('fail', mine, (error as LogError).code);
  }
}

async function appendForEver(): Promise<never> {
  for (;;) await appendOne();
}

if (mode === 'many') await Promise.all(Array.from({ length: WRITERS }, appendForEver));
for (let i = 0; i < Number(count); i++) await appendOne();
const { writable, localHead, reason } = log.status();
say('status', writable, localHead, reason);
process.exit(0); // Simulates a crash: nothing is closed.
