/**
 * `npm run soak [-- --minutes N] [--rate MAILS_A_SECOND]` runs a day of mixed load against one gateway on loopback, with
 * STARTTLS, DKIM and the `health` rule. It fails if a message is lost, duplicated or wrongly protected, if any resource
 * grows, or if the idle gateway writes. Needs root, OpenSSL and GnuPG.
 */
import { parseArgs } from 'node:util';
import { buildProgram } from '#test/support/build-program.ts';
import { isTooMuch } from './growth.ts';

const FAULTS_REPORTED_MAX = 100;

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '1440' }, rate: { type: 'string', default: '5' } },
});
const minutes = Number(values.minutes);
const perSecond = Number(values.rate);
if (!(minutes > 0 && perSecond > 0)) {
  console.error('--minutes and --rate take a number above 0');
  process.exit(2);
}
if (!buildProgram()) process.exit(1); // Measure the built program, as it is installed.
const { soak } = await import('./soak.ts');

let faults = 0;
function fault(text: string): void {
  faults += 1;
  if (faults <= FAULTS_REPORTED_MAX) console.error(`FAULT ${text}`);
}

const { arrived, changes, growth, restMs } = await soak({ forMs: minutes * 60_000, perSecond, fault });
const roundToTenths = (value: number): number => Math.round(value * 10) / 10;
console.table(Object.fromEntries(arrived));
console.table(
  growth
    .filter(({ before, after }) => roundToTenths(before) + roundToTenths(after) > 0)
    .toSorted((a, b) => a.unit.localeCompare(b.unit))
    .map((row) => ({
      of: row.of,
      unit: row.unit,
      'second third': roundToTenths(row.before),
      'last third': roundToTenths(row.after),
      'may grow by': roundToTenths(row.allowed),
      flat: !isTooMuch(row),
    })),
);
const mails = [...arrived.values()].reduce((a, b) => a + b, 0);
console.log(
  `${minutes} minutes, ${mails} mails, ${changes} changes, ${roundToTenths(restMs / 60_000)} minutes of rest: ${faults} faults`,
);
process.exit(faults > 0 ? 1 : 0);
