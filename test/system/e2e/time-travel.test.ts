/**
 * An auditor's view of a past day. On a real gateway, something is changed on each page, and the earlier moment must
 * still give the same responses through the API, the command line and a real browser.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { optionName } from '#node/admin/cli/core/command.ts';
import { loadAllCommands } from '#node/admin/cli/topics.ts';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { Difference } from '#node/admin/features/audit/log/past-difference.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import { expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import { PAST_PROCEDURES } from '#test/support/node/admin/server/declared-procedures.ts';
import { pastPages } from './past-pages.ts';
import { NEVER_DIFFER, readAnswers } from './past-queries.ts';
import { type PastStage, pastStage } from './past-stage.ts';

let stage: PastStage;
const removals: (() => unknown)[] = [];
const run: PastStage['run'] = (...args) => stage.run(...args);

before(async () => {
  stage = await pastStage((removal) => removals.unshift(removal));
});
after(async () => {
  for (const remove of removals) await remove();
});

describe('a past moment, by API and command line', () => {
  it('differs from the present for every procedure (a new procedure needs a change in past-changes.ts)', () => {
    const { then, later } = stage;
    const unchanged = [...PAST_PROCEDURES].filter((name) =>
      isDeepStrictEqual(then.answers[name], later.answers[name]),
    );
    assert.deepEqual(unchanged.sort(), Object.keys(NEVER_DIFFER).sort());
  });

  it('returns every response as it was at that time, before and after the changes', async () => {
    const { layout, fixtures, then, later } = stage;
    for (const { at, answers } of [then, later]) {
      const pastAnswers = await readAnswers(createAdminClient(layout, null, { at }), fixtures);
      for (const name of PAST_PROCEDURES)
        assert.deepEqual({ [name]: pastAnswers[name] }, { [name]: answers[name] });
    }
    assert.ok(!existsSync(join(layout.root, 'past')));
  });

  it('rejects changes, queries for state outside the log, and moments that the log does not cover', async () => {
    const { layout, then } = stage;
    const past = createAdminClient(layout, null, { at: then.position });
    await assert.rejects(past.mutate('people.addDomain', { domain: 'late.example' }), {
      refusal: 'only-now',
    });
    await assert.rejects(past.query('status.overview'), { refusal: 'only-now' });
    for (const at of ['999999', '0', '1999-01-01', '2999-01-01', 'March'])
      await assert.rejects(
        createAdminClient(layout, null, { at }).query('people.domains'),
        { refusal: 'no-such-moment' },
        at,
      );
    assert.equal((await run('domains', 'add', 'late.example', '--at', '5')).code, 2);
    assert.equal((await run('people', 'seats', '--limit', '9', '--reason', 'late', '--at', '5')).code, 1);
    assert.doesNotMatch(await expectSuccess(run('domains')), /late\.example/);
  });

  it('is shown by every command that takes --at', async () => {
    const { then } = stage;
    const commands = [...(await loadAllCommands())].filter(([, { supportsAt }]) => supportsAt);
    assert.ok(commands.length > 50);
    for (const [name, { args = {}, options = {} }] of commands) {
      const samples = [
        ...Object.values(args).flatMap(({ isRequired, type }) =>
          isRequired ? [type?.choices?.[0] ?? 'none@example.org'] : [],
        ),
        ...Object.entries(options).flatMap(([key, { isRequired }]) =>
          isRequired ? [`--${optionName(key)}`, '/dev/null'] : [],
        ),
      ];
      const { code, err } = await run(...name.split(' '), ...samples, '--at', then.position);
      assert.match(err, /^As of /, name);
      if (samples.length === 0) assert.equal(code, 0, `${name}: ${err}`);
    }
    assert.match(await expectSuccess(run('operators')), /otto/);
    assert.doesNotMatch(await expectSuccess(run('operators', '--at', then.position)), /otto/);
  });

  it('shows the same differences from now in the admin UI and on the command line, with who and why', async () => {
    const { now, then } = stage;
    let difference = await now.query<Difference & { state: string; until: string }>('audit.difference', {
      from: then.position,
    });
    while (difference.state !== 'ready')
      difference = await now.query('audit.difference', { from: then.position, to: difference.until });
    const cliDiff = await json<{ differences: Difference['rows'] }>(
      run('audit', 'diff', '--from', then.position, '--to', difference.to.position, '--json'),
    );
    const summariseRows = (rows: Difference['rows']) =>
      rows.map(({ section, id, kind, events }) => [section, id, kind, events.at(-1)]);
    assert.deepEqual(summariseRows(difference.rows), summariseRows(cliDiff.differences));
    assert.deepEqual(
      difference.rows.filter(({ events }) => events.length === 0),
      [],
    );
    const sections =
      `organisations mailDomains people directory directories deputies certificates keys operators consent pdfPairs authorities pdfSettings
      webmailServers webmailSettings noticeTexts publicRoots timeStampServers externalIssuers cloudServers devices dkim receiveLimits rules
      keyServers domainKeyDiscovery settings roles tokens alarmChannels erasures signIn approvals partnerKeys webmailAccounts`.split(
        /\s+/,
      );
    assert.deepEqual(
      sections.filter((name) => !difference.rows.some(({ section }) => section === name)),
      [],
    );
    const rule = difference.rows.find(({ section }) => section === 'rules');
    assert.deepEqual(
      rule?.events.map(({ kind, actor, reason }) => ({ kind, actor, reason })),
      [
        { kind: 'RuleBookPublished', actor: 'cli', reason: cliReason('by PDF') },
        { kind: 'RuleBookPublished', actor: 'cli', reason: cliReason('by webmail') },
        { kind: 'RuleBookPublished', actor: 'cli', reason: cliReason('no more mail') },
      ],
    );
    assert.doesNotMatch(JSON.stringify([difference, cliDiff]), /argon2|ciphertext/);
  });

  it('has the history of a single rule, user, certificate and administrator', async () => {
    assert.match(
      await expectSuccess(run('audit', 'history', 'rule', 'Board')),
      /added, place 1 +cli +winter .*\n(.*\n)+.*changed, place 1 +cli +no more mail .*\n +- .*encrypt\n(.*\n)+ +\+ .*delete/,
    );
    assert.match(
      await expectSuccess(run('audit', 'history', 'person', 'Dora@example.org')),
      /PersonEnrolled +cli +spring/,
    );
    assert.match(
      await expectSuccess(run('audit', 'history', 'certificate', stage.fixtures.certificate)),
      /CertificateDistrusted +cli +spring/,
    );
    assert.match(await expectSuccess(run('audit', 'history', 'operator', 'otto')), /OperatorAdded/);
    assert.equal((await run('audit', 'history', 'rule', 'Never')).code, 1);
  });
});

describe('the audit log', () => {
  it('names the user who ran the command line through sudo', async () => {
    process.env.SUDO_USER = 'anna';
    await expectSuccess(run('domains', 'add', 'anna.example', '--reason', 'new')).finally(
      () => delete process.env.SUDO_USER,
    );
    const [added] = await json<AuditRow[]>(run('audit', '--kind', 'MailDomainAdded', '--json'));
    const reason = `new (system user anna, as ${userInfo().username})`;
    assert.equal(added?.actor, 'cli');
    assert.equal(added?.reason, reason);
  });
});

describe('a past moment in the browser', () => pastPages(() => stage));
