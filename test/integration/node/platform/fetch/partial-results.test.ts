/**
 * A result that a directory returns in parts is read completely, or the search fails: a partial list would remove users
 * from their rules.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isAccessDenied } from '#node/mail/directory/ldap-lookup.ts';
import type { Entry } from '#node/partners/key-server/ldap/message.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import { selectReferrals } from '#node/platform/fetch/ldap-referrals.ts';
import type { DirectoryResult, DirectorySearch } from '#node/platform/fetch/port.ts';
import { LDAP_ADMIN, LDAP_BASE, startSlapd, userLdif } from '#test/support/gateway/slapd.ts';
import { type Page, scriptedDirectory } from './scripted-directory.ts';

const loopback = parseAllowedRanges(['127.0.0.0/8']);
const userSearch = {
  base: 'DC=ad',
  scope: 'sub',
  filter: '(mail=*)',
  attributes: ['member'],
  usePaging: true,
} as const;
const limits = { timeoutMs: 5000, bytesMax: 10_000_000, entriesMax: 10_000 };

const search = (server: string, overrides: Partial<DirectorySearch> = {}): Promise<DirectoryResult> =>
  searchDirectory({ server, ...userSearch, ...limits, ...overrides }, loopback);

const userEntry = (name: string, members: Entry['attributes'] = []): Entry => {
  return { dn: `CN=${name},DC=ad`, attributes: members };
};
const getNames = (result: DirectoryResult): unknown =>
  result.kind === 'ok' ? result.entries.map(({ dn }) => /^CN=(\w+)/.exec(dn)?.[1]) : result;

async function searchScripted(
  pages: readonly Page[],
  overrides: Partial<DirectorySearch> = {},
): Promise<DirectoryResult> {
  const directory = await scriptedDirectory((_, count) => pages[count] ?? { entries: [] });
  try {
    return await search(directory.url, overrides);
  } finally {
    directory.stop();
  }
}

describe('a long result', () => {
  it('continues after an empty page', async () => {
    const pages = [
      { entries: [userEntry('a')], isMore: true },
      { entries: [], isMore: true },
      { entries: [userEntry('b')] },
    ];
    assert.deepEqual(getNames(await searchScripted(pages)), ['a', 'b']);
  });

  it('is truncated if the server ignores the size limit, as Samba does', async () => {
    const pages = [{ entries: ['a', 'b', 'c'].map((name) => userEntry(name)) }];
    assert.deepEqual(getNames(await searchScripted(pages, { entriesMax: 2, usePaging: false })), ['a', 'b']);
    assert.equal((await searchScripted(pages, { entriesMax: 2 })).kind, 'too-large');
  });

  it('fails as a whole if the connection drops midway, and the next search works', async () => {
    const directory = await scriptedDirectory((_, count) =>
      directory.connections() === 1 && count === 1
        ? { entries: [userEntry('b')], isCut: true }
        : { entries: [userEntry('a')], isMore: count === 0 },
    );
    const result = await search(directory.url);
    assert.equal(result.kind, 'failed', JSON.stringify(result));
    assert.equal(directory.connections(), 1, 'no second connection, which would not be signed in');
    assert.equal((await search(directory.url)).kind, 'ok');
    directory.stop();
  });

  it('has all members of a group that the server returns 1,500 at a time', async () => {
    const allMembers = Array.from({ length: 3200 }, (_, n) => `CN=p${n},DC=ad`);
    const directory = await scriptedDirectory(({ attributes: [received = ''] }) => {
      const from = Number(/range=(\d+)/.exec(received)?.[1] ?? 0);
      const last = from + 1500 >= allMembers.length ? '*' : from + 1499;
      const range = allMembers.slice(from, from + 1500);
      return {
        entries: [
          userEntry('Staff', [
            ['member', []],
            [`member;range=${from}-${last}`, range],
          ]),
        ],
      };
    });
    const result = await search(directory.url);
    const members = result.kind === 'ok' ? (result.entries[0]?.attributes.member ?? []) : [];
    assert.deepEqual(
      members.map((member) => Buffer.from(member).toString()),
      allMembers,
    );
    directory.stop();
  });

  it('fails if the rest of a group is not returned', async () => {
    const first = userEntry('Staff', [['member;range=0-1', ['CN=a', 'CN=b']]]);
    const result = await searchScripted([{ entries: [first] }, { entries: [userEntry('Staff')] }]);
    assert.match(JSON.stringify(result), /only a part of member of CN=Staff/);
  });
});

describe('a referral to another server', () => {
  it('is followed only to listed hosts, with the same TLS as the first connection', () => {
    const follow = ['berlin.example', 'paris.example:1636'];
    const references = [
      'ldap://Berlin.example/DC=berlin,DC=example',
      'ldaps://paris.example:1636/',
      'ldap://paris.example/DC=x',
      'ldap://berlin.example.evil.example/DC=x',
      'http://berlin.example/',
      'ldap://ad.example/CN=Configuration,DC=ad,DC=example',
      'nothing',
    ];
    assert.deepEqual(
      selectReferrals({ server: 'ldaps://rome.example', follow, base: 'DC=own' }, references),
      {
        follow: [
          { server: 'ldaps://berlin.example', base: 'DC=berlin,DC=example' },
          { server: 'ldaps://paris.example:1636', base: 'DC=own' },
        ],
        skipped: ['paris.example', 'berlin.example.evil.example'],
      },
    );
  });

  it('leads to the entries there, and the password is never sent unencrypted or to an unlisted host', async () => {
    const [origin, referredTo] = await Promise.all([startSlapd(), startSlapd()]);
    try {
      origin.add(userLdif('Here', 'here@partner.example', []));
      referredTo.add(userLdif('There', 'there@partner.example', []));
      const { host } = new URL(referredTo.url);
      const reference = `ref: ${referredTo.url}/${LDAP_BASE}??sub`;
      origin.add(
        `dn: ou=There,${LDAP_BASE}\nobjectClass: referral\nobjectClass: extensibleObject\nou: There\n${reference}\n`,
      );
      const trust = origin.certificate + referredTo.certificate;
      const query = { base: LDAP_BASE, user: LDAP_ADMIN, trust };
      const summariseResult = (result: DirectoryResult): unknown =>
        result.kind === 'ok'
          ? {
              names: result.entries.map(({ dn }) => /^cn=(\w+)/.exec(dn)?.[1]),
              skipped: result.skippedReferrals,
            }
          : result;
      assert.deepEqual(summariseResult(await search(origin.url, { ...query, startTls: true })), {
        names: ['Here'],
        skipped: [host],
      });
      const follow = [host];
      assert.deepEqual(summariseResult(await search(origin.url, { ...query, startTls: true, follow })), {
        names: ['Here', 'There'],
        skipped: [],
      });
      assert.match(JSON.stringify(await search(origin.url, { ...query, follow })), /sent there unencrypted/);
    } finally {
      await Promise.all([origin.stop(), referredTo.stop()]);
    }
  });

  it('does not count as denied access if the base is missing there', async () => {
    const [origin, referredTo] = await Promise.all([startSlapd(), startSlapd()]);
    try {
      const missingBase = `ou=Missing,${LDAP_BASE}`;
      const classes = 'objectClass: referral\nobjectClass: extensibleObject';
      origin.add(
        `dn: ou=There,${LDAP_BASE}\n${classes}\nou: There\nref: ${referredTo.url}/${missingBase}??sub\n`,
      );
      const trust = origin.certificate + referredTo.certificate;
      const query = { user: LDAP_ADMIN, trust, startTls: true, follow: [new URL(referredTo.url).host] };
      const referred = await search(origin.url, { ...query, base: LDAP_BASE });
      assert.partialDeepStrictEqual(referred, { kind: 'failed', code: '32' }); // noSuchObject
      assert.equal(isAccessDenied(referred), false);
      assert.equal(isAccessDenied(await search(origin.url, { ...query, base: missingBase })), true);
    } finally {
      await Promise.all([origin.stop(), referredTo.stop()]);
    }
  });
});
