/** The directory benchmark: reads and licenses 20,000 users from OpenLDAP, initially and without changes. */
import { LDAP_ADMIN, LDAP_BASE, startSlapd } from '#test/support/gateway/slapd.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { ldapDirectory } from './ldap-directory.ts';
import { peakMb, resetPeak, residentMb } from './process-memory.ts';
import { scaled } from './scale.ts';
import { elapsedMs } from './stopwatch.ts';

const USER_COUNT = scaled(20_000);
const TEAM = 50;

const userLdif = (n: number): string =>
  [
    `dn: uid=p${n},${LDAP_BASE}\nobjectClass: inetOrgPerson\nuid: p${n}\ncn: Person ${n}\nsn: ${n}`,
    `mail: person.${n}@example.org\ndepartmentNumber: ${n % 40}\ntitle: Title ${n % 500}\n\n`,
  ].join('\n');

const team = (n: number): string =>
  [
    `dn: cn=Team ${n},${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Team ${n}`,
    ...Array.from({ length: TEAM }, (_, i) => `member: uid=p${n * TEAM + i},${LDAP_BASE}`),
    '\n',
  ].join('\n');

export async function bench(): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const slapd = cleanup.adopt(await startSlapd(), (server) => server.stop());
  slapd.add(Array.from({ length: USER_COUNT }, (_, n) => userLdif(n)).join(''));
  slapd.add(Array.from({ length: USER_COUNT / TEAM }, (_, n) => team(n)).join(''));
  await using directory = await ldapDirectory({
    servers: [slapd.url],
    user: LDAP_ADMIN,
    seats: { groups: [] },
  });
  const idleMb = residentMb(process.pid);
  resetPeak(process.pid);
  const firstMs = await elapsedMs(directory.sync);
  const what = `directory of ${USER_COUNT.toLocaleString('en')} users`;
  return [
    figureRow('P32', `${what}, first sync`, 's', [firstMs / 1000]),
    figureRow('P32', `${what}, first sync: memory above idle`, 'MB', [peakMb(process.pid) - idleMb]),
    figureRow('P32', `${what}, unchanged`, 's', [(await elapsedMs(directory.sync)) / 1000]),
  ];
}
