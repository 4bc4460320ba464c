/**
 * The nested group benchmark: a group of 2,000 nested four levels deep, read from a Samba domain controller. Fails if any member is missing.
 *
 * Windows returns group members in ranges of 1,500 by default; Samba has to be asked for the first range.
 */

import assert from 'node:assert/strict';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { AD_ADMIN, AD_BASE, startSamba } from '#test/support/gateway/samba.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { ldapDirectory } from './ldap-directory.ts';
import { scaled } from './scale.ts';

const MEMBERS = scaled(2000);
/** Innermost first. Each group is a member of the next, which also has one user of its own. */
const LEVELS = ['Nurses', 'Ward', 'Clinic', 'House'];
const SEATS = MEMBERS + LEVELS.length - 1;
const STAFF = `OU=Staff,${AD_BASE}`;

const userLdif = (n: number): string =>
  `dn: CN=p${n},${STAFF}\nobjectClass: user\nsAMAccountName: p${n}\nuserAccountControl: 544\nmail: p${n}@example.org\n\n`;

function group(name: string, level: number): string {
  const members =
    level === 0
      ? Array.from({ length: MEMBERS }, (_, n) => `p${n}`)
      : [LEVELS[level - 1], `p${MEMBERS + level - 1}`];
  const lines = members.map((member) => `member: CN=${member},${STAFF}\n`);
  return `dn: CN=${name},${STAFF}\nobjectClass: group\nsAMAccountName: ${name}\n${lines.join('')}\n`;
}

/** Omits `memberOf`, so that membership comes only from the ranges of `member`. */
const inParts = (search: DirectorySearch): DirectorySearch => ({
  ...search,
  attributes: search.attributes
    .filter((name) => name !== 'memberOf')
    .map((name) => (name === 'member' ? 'member;range=0-1499' : name)),
});

export async function bench(): Promise<BenchRow[]> {
  const users = Array.from({ length: SEATS + 1 }, (_, n) => userLdif(n)); // The last one is in no group.
  const ldif = [`dn: ${STAFF}\nobjectClass: organizationalUnit\n\n`, ...users, ...LEVELS.map(group)];
  const samba = await startSamba(ldif.join(''));
  const settings = {
    servers: [samba.secureUrl],
    authority: samba.certificate,
    user: AD_ADMIN,
    seats: { groups: ['House'] },
  };

  async function timeSync(as: (search: DirectorySearch) => DirectorySearch): Promise<number> {
    await using ldap = await ldapDirectory(settings, as);
    const started = performance.now();
    const { seats } = await ldap.sync();
    const seconds = (performance.now() - started) / 1000;
    const { directory, users } = ldap.models;
    assert.equal(seats?.given.count, SEATS);
    assert.equal(users.findEnrolled(`p${SEATS}@example.org`), null);
    for (let n = 0; n < MEMBERS; n++) {
      const { groups } = directory.getUserFacts([`p${n}@example.org`]);
      assert.deepEqual(
        LEVELS.filter((level) => !groups.includes(level)),
        [],
        `groups that p${n} is missing in`,
      );
    }
    return seconds;
  }

  try {
    const what = `group of ${MEMBERS.toLocaleString('en')} on ${LEVELS.length} levels in Samba, first sync`;
    return [
      figureRow('P32', what, 's', [await timeSync((search) => search)]),
      figureRow('P32', `${what}, members in ranges`, 's', [await timeSync(inParts)]),
    ];
  } finally {
    await samba.stop();
  }
}
