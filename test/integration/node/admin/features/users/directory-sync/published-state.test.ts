/** The directory status that an operator sees after a manual synchronisation, against OpenLDAP. */

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { directorySchema } from '#domain/users/directories.ts';
import type { DirectoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { findDirectoryProblems } from '#node/admin/features/users/directory-sync/directory-problems.ts';
import { createDirectorySyncJob } from '#node/admin/features/users/directory-sync/sync-job.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectorySearch } from '#node/platform/fetch/port.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd } from '#test/support/gateway/slapd.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

let gateway: RealParts;
let slapd: Slapd;
let directories: DirectoriesService;
let poll: () => Promise<void>;
let isUp = true;

const JO = `uid=jo,${LDAP_BASE}`;
const sync = (confirmed = false) => directories.sync({ name: 'Office', confirmed }, gateway.asActor('uwe'));
const listProblemCodes = () =>
  findDirectoryProblems(gateway.parts.models.directories.all(), gateway.parts.nowMs()).map(
    ({ code }) => code,
  );
const renameGroup = (from: string, to: string) =>
  slapd.modify(`dn: cn=${from},${LDAP_BASE}\nchangetype: modrdn\nnewrdn: cn=${to}\ndeleteoldrdn: 1\n`);

const runListCommand = async (): Promise<string> =>
  (await runWith(() => directories.list(), 'directories')).text;

before(async () => {
  [gateway, slapd] = await Promise.all([realParts(), startSlapd()]);
  slapd.add(
    `dn: ${JO}\nobjectClass: inetOrgPerson\ncn: jo\nsn: jo\nmail: jo@example.org\n\n` +
      `dn: cn=Board,${LDAP_BASE}\nobjectClass: groupOfNames\nmember: ${JO}\n\n`,
  );
  const fetch = {
    modifyDirectory: () => assert.fail('nothing is written here'),
    exchange: () => assert.fail('only LDAP is used here'),
    searchDirectory: async (search: DirectorySearch) =>
      isUp
        ? searchDirectory(search, parseAllowedRanges(['127.0.0.0/8']))
        : ({ kind: 'timeout', detail: 'no answer' } as const),
  };
  const parts = { ...gateway.parts, fetch, readScheduler: createReadScheduler(), isLeader: async () => true };
  directories = directoriesService(parts);
  poll = createDirectorySyncJob(parts);
  const settings = directorySchema.parse({ name: 'Office', servers: [slapd.url], user: LDAP_ADMIN });
  await directories.set({ settings }, gateway.asActor('uwe'));
  await sync(true);
});
after(async () => {
  await gateway?.stop();
  await slapd?.stop();
});

it('a synchronisation halts if a rule would no longer match any user, and asks to change the rule first', async () => {
  const when = { group: { of: 'sender', is: 'Board' } };
  const passes = [{ actions: [{ do: 'sign' }] }];
  const rules = [
    { name: 'Board signs', when, passes },
    { name: 'rest', when: { always: true }, passes },
  ];
  const parsed = parseRuleSet({ version: 1, rules });
  assert.ok('ruleSet' in parsed);
  const at = gateway.parts.nowMs();
  for (const command of [
    { type: 'SaveRuleSetDraft', book: parsed.ruleSet, at },
    { type: 'PublishRuleSetDraft', at },
  ] as const)
    await perform(gateway.parts, ruleSetDecider, RULE_SET_STREAM, command, gateway.asActor('uwe'));
  renameGroup('Board', 'Directors');
  await assert.rejects(sync(), /Board signs.*Change the rule first[^.]*\.$/);
  assert.deepEqual(listProblemCodes(), ['directory-ends-rule']);
  assert.match(await runListCommand(), /halted: .*change the rule first/);
  renameGroup('Directors', 'Board');
  await sync();
  assert.deepEqual(listProblemCodes(), []);
});

it('an outage raises a warning at once, which clears a minute after the directory is back', async () => {
  await poll();
  isUp = false;
  await assert.rejects(sync(), /did not respond/);
  assert.deepEqual(listProblemCodes(), ['directory-silent']);
  isUp = true;
  gateway.advance(60_000);
  await poll();
  assert.deepEqual(listProblemCodes(), []);
});

it('the status shows the number of ambiguous group members until they are removed', async () => {
  const member = `member: cn=Board,ou=Services,${LDAP_BASE}`;
  slapd.add(`dn: cn=Night,${LDAP_BASE}\nobjectClass: groupOfNames\nmember: ${JO}\n${member}\n\n`);
  gateway.advance(3_600_000);
  await poll();
  assert.match(await runListCommand(), /ok; 1 member in doubt: sealgate directories preview Office/);
  slapd.modify(`dn: cn=Night,${LDAP_BASE}\nchangetype: delete\n`);
  await sync();
  assert.doesNotMatch(await runListCommand(), /doubt/);
});
