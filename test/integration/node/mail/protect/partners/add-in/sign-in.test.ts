/** Signing in to the mail add-in, and when a token ends. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { idKey } from '#domain/users/aliases.ts';
import { erasureDecider, erasureStream } from '#domain/users/erasure/erasure.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { createAddInBackend } from '#node/mail/protect/partners/add-in/add-in-backend.ts';
import { EMPTY_DRAFT } from '#test/support/gateway/add-in.ts';
import { type AddInStage, addInStage } from './add-in-stage.ts';

const alice = 'alice@example.org';

let stage: AddInStage;

beforeEach(async () => {
  stage = await addInStage();
  await stage.setPreview(true);
});
afterEach(() => stage.stop());

/** The status code, followed by the error if there is one. */
async function post(name: string, body: unknown, token?: string): Promise<string> {
  const response = await stage.post(name, body, token);
  const { error = '' } = (await response.json()) as { error?: string };
  return `${response.status} ${error}`.trim();
}

const tryToken = (token: string, from = alice): Promise<string> =>
  post('preview', { ...EMPTY_DRAFT, from }, token);

const changeUser = (command: Parameters<typeof userDecider.decide>[0]) =>
  perform(stage.parts, userDecider, userStream(alice), command, stage.asActor());
const enrol = (link?: { directory: string; id: string }) =>
  changeUser({
    type: 'EnrolPerson',
    address: alice,
    name: 'Alice',
    language: 'de',
    ...(link && { link }),
    at: 1,
  });
const removeUser = () => changeUser({ type: 'RemoveUser', at: 1 });

const entry = (name: string, id: string, ...aliases: string[]): ListEntry => ({
  name,
  also: [idKey(id), ...aliases],
  attributes: {},
  groups: [],
});

async function synchronise(set: ListEntry[], gone: string[] = []): Promise<void> {
  const stream = userListStream('people');
  const { length: version } = await stage.parts.ledger.readStream(stream);
  const change = { list: 'people', kind: 'people', directory: 'ad', version, set, gone } as const;
  const command = { type: 'ImportUserList', ...change, size: 1, losing: 0, confirmed: true } as const;
  await perform(stage.parts, userListDecider, stream, command, stage.asActor());
}

describe('a code', () => {
  it('looks like the other notices to users, with a sender name and without a salutation', async () => {
    await post('code', { address: alice });
    await stage.awaitCode(alice);
    const { text = '' } = stage.delivered[0] ?? {};
    assert.match(text, /^From: "?Email encryption"? </m);
    assert.doesNotMatch(text, /Dear /);
  });

  it("goes to the internal mail server in the user's language, and works once", async () => {
    await enrol();
    assert.equal(await post('code', { address: 'Alice@Example.org' }), '202');
    const code = await stage.awaitCode(alice);
    assert.equal(stage.delivered[0]?.zone, 'inside');
    assert.match(stage.delivered[0].text, /geben Sie diesen Code/);
    assert.equal(await post('token', { address: 'bob@example.org', code }), '400 wrong-code');
    assert.equal(await post('token', { address: alice, code }), '200');
    assert.equal(await post('token', { address: alice, code }), '400 wrong-code');
  });

  it('has expired after 11 minutes', async () => {
    await post('code', { address: alice });
    const code = await stage.awaitCode(alice);
    stage.advance(11 * MINUTE_MS);
    assert.equal(await post('token', { address: alice, code }), '400 wrong-code');
  });

  it('is not sent to another domain, through a source route, or to a user who has left', async () => {
    await enrol();
    await removeUser();
    assert.equal(await post('code', { address: 'sam@stranger.example' }), '404 disabled');
    assert.equal(await post('code', { address: 'sam%stranger.example@example.org' }), '400 invalid');
    assert.equal(await post('code', { address: alice }), '202');
    assert.equal(await post('code', { address: 'alice+again@example.org' }), '202');
    await stage.signIn('bob@example.org');
    assert.deepEqual(
      stage.delivered.flatMap(({ recipients }) => recipients),
      ['bob@example.org'],
    );
  });

  it('is limited for each mailbox and each network, and a rejected request records nothing', async () => {
    for (let i = 0; i < 5; i++)
      assert.equal(await post('code', { address: `alice+${i}@example.org` }), '202');
    const limited = await stage.post('code', { address: alice });
    assert.equal(limited.status, 429);
    assert.ok(Number(limited.headers.get('retry-after')) > 3000);
    for (let i = 5; i < 100; i++)
      assert.equal(await post('code', { address: `user${i}@example.org` }), '202');
    const headBefore = await stage.parts.ledger.head();
    assert.equal(await post('code', { address: 'bob@example.org' }), '429 rate-limited');
    assert.equal(await post('token', { address: 'bob@example.org', code: '1' }), '400 wrong-code');
    assert.deepEqual(await stage.parts.ledger.head(), headBefore);
  });
});

describe('a token', () => {
  it("allows only its user's own addresses", async () => {
    await synchronise([entry(alice, '1', 'a.archer@example.org'), entry('bob@example.org', '2')]);
    const token = await stage.signIn(alice);
    for (const from of ['ALICE@example.org', 'alice+tag@example.org', 'a.archer@example.org'])
      assert.equal(await tryToken(token, from), '200', from);
    for (const from of ['bob@example.org', 'alice@stranger.example'])
      assert.equal(await tryToken(token, from), '403 not-your-address', from);
  });

  it('cannot be altered or left out', async () => {
    const token = await stage.signIn(alice);
    const [payload = '', mac] = token.split('.');
    const claims = { ...JSON.parse(Buffer.from(payload, 'base64url').toString()), expiresAtMs: 9e15 };
    const altered = `${Buffer.from(JSON.stringify(claims)).toString('base64url')}.${mac}`;
    for (const invalid of [altered, payload, `${token}.`, ''])
      assert.equal(await tryToken(invalid), '401 signed-out');
  });

  it('survives a restart and the first use of a seat', async () => {
    const token = await stage.signIn(alice);
    await enrol();
    const result = await createAddInBackend(stage.ports).addInPreview({ ...EMPTY_DRAFT, from: alice, token });
    assert.deepEqual(result, { recipients: [], header: null, questions: [] });
  });

  it('is rate-limited for its user only', async () => {
    const token = await stage.signIn(alice);
    const results = await Promise.all(Array.from({ length: 90 }, () => tryToken(token)));
    assert.deepEqual(new Set(results), new Set(['200', '429 rate-limited']));
    assert.equal(await tryToken(await stage.signIn('bob@example.org'), 'bob@example.org'), '200');
  });

  it('lasts 90 days, or a year if a directory manages the seat', async () => {
    await enrol({ directory: 'ad', id: '1' });
    const managed = await stage.signIn(alice);
    const unknown = await stage.signIn('bob@example.org');
    stage.advance(91 * DAY_MS);
    assert.equal(await tryToken(unknown, 'bob@example.org'), '401 signed-out');
    assert.equal(await tryToken(managed), '200');
    stage.advance(275 * DAY_MS);
    assert.equal(await tryToken(managed), '401 signed-out');
  });
});

describe('a token stays invalid, even if the address is used again,', () => {
  async function assertTokenExpires(
    leave: () => Promise<unknown>,
    comeBack: () => Promise<unknown>,
    address = alice,
  ) {
    const token = await stage.signIn(address);
    assert.equal(await tryToken(token), '200');
    await leave();
    assert.notEqual(await tryToken(token), '200');
    await comeBack();
    assert.equal(await tryToken(token), '401 signed-out');
    assert.equal(await tryToken(await stage.signIn(address)), '200');
  }

  it('when an operator removes the user, also for an address with a tag', async () => {
    await enrol();
    await assertTokenExpires(removeUser, enrol, 'alice+tag@example.org');
  });

  it('when an operator removes a user who has no seat', async () => {
    const { withdraw } = usersService(stage.parts);
    await assert.rejects(withdraw({ address: alice }, stage.asActor()), /no user with this address/);
    await assert.rejects(withdraw({ address: 'sam@stranger.example', withoutSeat: true }, stage.asActor()));
    await assertTokenExpires(() => withdraw({ address: alice, withoutSeat: true }, stage.asActor()), enrol);
  });

  it('when a directory takes the seat away', async () => {
    const link = { directory: 'ad', id: '1' };
    await enrol(link);
    await assertTokenExpires(
      () => changeUser({ type: 'RetireUser', directory: 'ad', now: null, at: 1 }),
      () => enrol(link),
    );
  });

  it('when the user disappears from a directory', async () => {
    await synchronise([entry(alice, '1')]);
    await assertTokenExpires(
      () => synchronise([], [alice]),
      () => synchronise([entry(alice, '2')]),
    );
  });

  it('when the address is erased', async () => {
    const pseudonym = { pseudonym: 'erased-1@example.org', salt: '', digests: [] } as never;
    const begin = { type: 'BeginErasure', address: alice, goes: {}, remains: [], pseudonym } as const;
    await assertTokenExpires(
      () => perform(stage.parts, erasureDecider, erasureStream(alice), begin, stage.asActor()),
      enrol,
    );
  });

  it('when the mail domain is removed', async () => {
    const stream = mailDomainStream('example.org');
    await assertTokenExpires(
      () => perform(stage.parts, mailDomainDecider, stream, { type: 'RemoveMailDomain' }, stage.asActor()),
      () => usersService(stage.parts).addDomain({ domain: 'example.org' }, stage.asActor()),
    );
  });

  it('when the preview is turned off', () =>
    assertTokenExpires(
      () => stage.setPreview(false),
      () => stage.setPreview(true),
    ));
});
