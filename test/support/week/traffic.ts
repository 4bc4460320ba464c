/** The invented people of the sample hospital, and the mail that they send and receive. The same on every run. */
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';

export const DOMAIN = 'lakeclinic.example';

const splitWords = (text: string): string[] => text.split(' ');
const GIVEN = splitWords(
  'Anna Ben Clara David Eva Felix Grace Hugo Iris Jonas Karl Lena Mark Nora Omar Paula Rosa Sam Tessa Yusuf',
);
const FAMILY = splitWords(
  'Adler Baker Costa Dekker Evans Fischer Garcia Hansen Ito Jansen Khan Lopez Meyer Novak Olsen Patel Rossi Smit Vogel Winter',
);
const DEPARTMENTS = splitWords(
  'Cardiology Oncology Radiology Surgery Laboratory Nursing Billing HR IT Purchasing',
);

const addresses = (domain: string, count: number, offset = 0): string[] =>
  Array.from({ length: count }, (_, index) => {
    const n = index + offset;
    return `${GIVEN[n % 20]}.${FAMILY[(n * 7 + Math.floor(n / 20)) % 20]}@${domain}`.toLowerCase();
  });

const getName = (address: string): string =>
  address
    .replace(/@.*/, '')
    .replace('.', ' ')
    .replace(/\b\w/g, (letter) => letter.toUpperCase());

export const USERS = addresses(DOMAIN, 400).map((address, index) => ({
  address,
  name: getName(address),
  department: DEPARTMENTS[(index * 3 + Math.floor(index / 20)) % DEPARTMENTS.length] ?? '',
  groups: index % 50 === 3 ? 'Board' : index % 7 === 0 ? 'Consultants' : '',
}));

export const WITH_SMIME = [
  ...addresses('unihospital.example', 10, 23),
  ...addresses('citylab.example', 6, 57),
  ...addresses('careplus.example', 6, 91),
];
export const WITH_OPENPGP = addresses('research.example', 4, 130);
const SUPPLIERS = [
  ...addresses('medsupply.example', 8, 150),
  ...addresses('council.example', 5, 177),
  ...addresses('linen.example', 3, 205),
];
const PATIENTS = [...addresses('mailbox.example', 60, 220), ...addresses('post.example', 40, 300)];
/** Its mail server defers everything. */
export const BUSY_DOMAIN = 'gp-practice.example';
/** Its mail server rejects this address. */
export const UNKNOWN_ADDRESS = 'orders@medsupply.example';

export interface SampleMessage {
  readonly atMs: number;
  readonly kind: 'outgoing' | 'incoming' | 'smime' | 'executable' | 'spam';
  readonly from: string;
  readonly to: readonly string[];
  readonly subject: string;
}

/** Ordered by time, and ending shortly before `nowMs`. Office hours are the busiest. */
export function traffic(count: number, nowMs: number): SampleMessage[] {
  let seed = 35;
  const random = (): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed / 2_147_483_647;
  };
  const pickOne = (list: readonly string[]): string => list[Math.floor(random() * list.length)] ?? '';
  const staff = USERS.map(({ address }) => address);
  const writers = staff.slice(0, 48); // Each of them gets keys, which takes most of the time.
  const times: number[] = [];
  while (times.length < count) {
    const atMs = nowMs - Math.floor(random() * 7 * DAY_MS);
    const hour = new Date(atMs).getUTCHours();
    const day = new Date(atMs).getUTCDay();
    if (random() < (hour >= 7 && hour < 17 ? 1 : 0.12) * (day % 6 === 0 ? 0.2 : 1)) times.push(atMs);
  }
  return times.sort().map((atMs) => {
    const lot = random() * 100;
    const outgoingMessage = (subject: string, ...to: string[]): SampleMessage => ({
      atMs,
      kind: 'outgoing',
      from: pickOne(writers),
      to,
      subject,
    });
    const incomingMessage = (kind: SampleMessage['kind'], from: string, subject: string): SampleMessage => ({
      atMs,
      kind,
      from,
      to: [pickOne(staff)],
      subject,
    });
    if (lot < 2 && atMs > nowMs - 5 * HOUR_MS)
      return outgoingMessage('Discharge letter', `reception@${BUSY_DOMAIN}`);
    if (lot < 35) return outgoingMessage('Referral', pickOne(WITH_SMIME));
    if (lot < 41) return outgoingMessage('Study data', pickOne(WITH_OPENPGP));
    if (lot < 48) return outgoingMessage('{secure} Your results', pickOne(PATIENTS));
    if (lot < 57) return outgoingMessage('Order', pickOne(SUPPLIERS));
    if (lot < 58) return outgoingMessage('Minutes', pickOne(WITH_SMIME), pickOne(SUPPLIERS));
    if (lot < 58.4) return outgoingMessage('Order', UNKNOWN_ADDRESS);
    if (lot < 80)
      return { ...incomingMessage('smime', pickOne(WITH_SMIME), 'Findings'), to: [pickOne(writers)] };
    if (lot < 96) return incomingMessage('incoming', pickOne([...SUPPLIERS, ...PATIENTS]), 'Appointment');
    if (lot < 96.8 && atMs > nowMs - 2 * DAY_MS)
      return incomingMessage('executable', pickOne(SUPPLIERS), 'Viewer update');
    return incomingMessage('spam', `offers${Math.floor(random() * 9)}@deals.example`, 'Offer');
  });
}
