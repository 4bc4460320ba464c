/**
 * An address with two mailboxes, on the real server processes and with no gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { orderMailboxesForSignIn } from '#node/partners/webmail/find-mailbox.ts';
import type { Note } from '#node/partners/webmail/protocol/notes.ts';
import { createAccessChanger } from '#node/partners/webmail/recall.ts';
import { visitorAt } from '#test/support/gateway/webmail-stage.ts';
import {
  ADDRESS,
  type MailboxStage,
  mailboxStage,
  PASSWORD,
} from '#test/support/node/partners/webmail/mailbox-stage.ts';

const SUFFIX = 'f123456789ab';
const OTHER_PASSWORD = 'red violin under eight lakes';
const buildMessage = (subject: string): string => `From: anna@example.org\nSubject: ${subject}\n\nText.\n`;

describe('an address with two mailboxes', () => {
  let stage: MailboxStage;
  before(async () => {
    stage = await mailboxStage();
  });
  after(() => stage.close());

  async function pageAfterSignIn(address: string, password: string, next = 'inbox'): Promise<string> {
    const visitor = visitorAt(stage.url);
    assert.equal((await visitor.post('/sign-in', { address, password, next })).status, 303);
    return (await visitor.get(`/${next}`)).text();
  }

  it('signs in to the mailbox whose password was given, and asks for the password again on a link to the other', async () => {
    assert.deepEqual(await orderMailboxesForSignIn(stage.store, '0'.repeat(32), ''), [null]);
    const second = await stage.openAccount(ADDRESS, SUFFIX, OTHER_PASSWORD);
    await stage.put(buildMessage('Left side'));
    const linked = await stage.put(buildMessage('Right side'), { into: second });
    const listSubjects = async (password: string) =>
      (await pageAfterSignIn(ADDRESS, password)).match(/\w+ side/g);
    assert.deepEqual(new Set(await listSubjects(PASSWORD)), new Set(['Left side']));
    assert.deepEqual(new Set(await listSubjects(OTHER_PASSWORD)), new Set(['Right side']));
    const page = await pageAfterSignIn(ADDRESS, PASSWORD, `letters/${linked}`);
    assert.match(page, /this message is in another one/);
    assert.ok(page.includes(`name="next" value="letters/${linked}"`));
    assert.ok(!page.includes('Right side'));
  });

  it('causes unknown and single-mailbox addresses to get two password checks too, so that timing reveals nothing', async () => {
    assert.deepEqual(await orderMailboxesForSignIn(stage.store, '0'.repeat(32), ''), [null, null]);
    const { mailbox } = await stage.openAccount('single@client.example');
    assert.deepEqual(await orderMailboxesForSignIn(stage.store, mailbox, ''), [mailbox, null]);
  });

  it('opens a link into either mailbox if both have the same password, and recalls messages from either', async () => {
    const address = 'same@client.example';
    const first = await stage.openAccount(address);
    const second = await stage.openAccount(address, SUFFIX);
    const older = await stage.put(buildMessage('Older'), { into: first, atMs: Date.now() - 1000 });
    const newer = await stage.put(buildMessage('Newer'), { into: second });
    assert.match(await pageAfterSignIn(address, PASSWORD), /Newer/);
    assert.match(await pageAfterSignIn(address, PASSWORD, `letters/${older}`), /Older/);
    const notes: Note[] = [];
    const changeAccess = createAccessChanger(stage.store, (note) => void notes.push(note));
    const recall = { server: 'dmz', requestedAtMs: Date.now(), change: { action: 'recall' } } as const;
    await changeAccess({ ...recall, mailbox: second.mailbox, name: older });
    await changeAccess({ ...recall, mailbox: first.mailbox, name: newer });
    assert.deepEqual(
      notes.map((note) => note.note === 'recalled' && note.found),
      ['read', 'unread'],
    );
    assert.deepEqual(await stage.store.listItems(second.mailbox), []);
  });

  it('allows five wrong passwords across both mailboxes, and a sign-in to one does not reset the count', async () => {
    const address = 'guessed@client.example';
    const own = await stage.openAccount(address);
    await stage.openAccount(address, SUFFIX, OTHER_PASSWORD);
    await stage.put(buildMessage('Tried first'), { into: own });
    const signIn = async (password: string) => (await visitorAt(stage.url).signIn(address, password)).status;
    for (let i = 0; i < 4; i++) assert.equal(await signIn('a guess'), 403);
    assert.equal(await signIn(PASSWORD), 303);
    // The delay starts at two seconds and doubles, so it soon outlasts a check even on a slow machine.
    const statuses: number[] = [];
    while (statuses.length < 5 && !statuses.includes(429)) statuses.push(await signIn('a guess'));
    assert.equal(statuses.at(-1), 429);
  });
});
