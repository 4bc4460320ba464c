/**
 * Checks that the bundled Node.js and the images' Debian will keep getting security fixes. The dates in end-of-life.json
 * come from the schedule of nodejs/Release and from Debian's distro-info-data.
 */
import { readFileSync } from 'node:fs';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { SUITE } from '../debian/debian-release.ts';
import { type Finding, type Result, runCheck } from './findings.ts';
import { bundledLine } from './runtime.ts';

const DATES_FILE = 'deploy/upstream/end-of-life.json';
/** Leaves installations time to upgrade to a later release. */
const SUPPORT_DAYS_MIN = 180;

async function checkSupport(subject: string): Promise<Result> {
  const date = JSON.parse(readFileSync(DATES_FILE, 'utf8'))[subject];
  const daysLeft = (Date.parse(date) - Date.now()) / DAY_MS;
  if (Number.isNaN(daysLeft)) throw new Error(`${DATES_FILE} has no date for it`);
  return { status: daysLeft < SUPPORT_DAYS_MIN ? 'outdated' : 'current', detail: `supported until ${date}` };
}

export function checkEndOfLife(): Promise<Finding[]> {
  const subjects = [`Node.js ${bundledLine()}`, `Debian ${SUITE}`];
  return Promise.all(subjects.map((subject) => runCheck(subject, () => checkSupport(subject))));
}
