/** A reply is decided only after its original. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listCandidates } from '#domain/mail/subject-phrases.ts';
import { ReplyOrder } from '#node/mail/pipeline/requests/reply-order.ts';
import type { ClusterMember } from '#node/storage/ledger/cluster-port.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const original = newSpoolId('gw', 1, 1000);
const reply = newSpoolId('gw', 1, 2000);
const identity = (messageId: string, ...keys: string[]) => ({ messageId, keys: [messageId, ...keys] });

it('defers a reply until its original leaves the spool, even if the reply is parsed first', async () => {
  const order = new ReplyOrder();
  order.enter(original);
  order.enter(reply);
  order.identify(reply, identity('<reply@a>'));
  const reason = order.reasonToWait(reply, ['<original@a>']);
  order.identify(original, identity('<original@a>'));
  assert.match((await reason)?.reason ?? '', /earlier message/);
  assert.equal(await order.reasonToWait(reply, ['<other@a>']), null);
  assert.equal(await order.reasonToWait(original, ['<reply@a>']), null);
  order.remove(original);
  assert.equal(await order.reasonToWait(reply, ['<original@a>']), null);
});

it('does not make one part of a split message wait for another if the message refers to itself', async () => {
  const order = new ReplyOrder();
  for (const spoolId of [original, reply]) {
    order.enter(spoolId);
    order.identify(spoolId, identity('<ticket@a>', '<root@a>'));
  }
  assert.equal(await order.reasonToWait(reply, ['<ticket@a>', '<root@a>']), null);
});

it('defers a reply that names only the subject of its original', async () => {
  const order = new ReplyOrder();
  order.enter(original);
  order.identify(original, identity('<original@a>', 'topic:Results'));
  assert.match((await order.reasonToWait(reply, ['topic:Results']))?.reason ?? '', /still waiting/);
  order.remove(original);
  assert.equal(await order.reasonToWait(reply, ['topic:Results']), null);
});

it('defers a reply while an earlier message is queued, or takes long to parse', async () => {
  let nowMs = 0;
  const order = new ReplyOrder(() => nowMs);
  const reason = () => order.reasonToWait(reply, ['<original@a>']);
  order.enqueue(newSpoolId('gw', 1, 3000));
  assert.equal(await reason(), null);
  order.enqueue(original);
  assert.match((await reason())?.reason ?? '', /not been read/);
  assert.equal(await order.reasonToWait(reply, []), null);
  order.enter(original);
  nowMs = 5000;
  assert.match((await reason())?.reason ?? '', /not been read/);
  order.identify(original);
  assert.equal(await reason(), null);
});

it('forgets a message that is withdrawn from the queue', async () => {
  const order = new ReplyOrder();
  order.enqueue(original);
  order.remove(original);
  assert.equal(await order.reasonToWait(reply, ['<original@a>']), null);
});

it('waits only briefly for other gateways', async () => {
  let nowMs = 0;
  const order = new ReplyOrder(() => nowMs);
  const members = [{ node: 'other', role: 'gateway', alive: true } as ClusterMember];
  order.updateCluster({ self: 'gw', quorum: true, members });
  assert.match((await order.reasonToWait(reply, ['<original@a>']))?.reason ?? '', /catching up/);
  assert.equal(await order.reasonToWait(reply, []), null);
  nowMs = 5000;
  for (const quorum of [true, false]) {
    order.updateCluster({ self: 'gw', quorum, members });
    assert.equal(await order.reasonToWait(reply, ['<original@a>']), null);
  }
  order.updateCluster({ self: 'gw', quorum: true, members });
  assert.match((await order.reasonToWait(reply, ['<original@a>']))?.reason ?? '', /catching up/);
});

it('defers a message that contains the subject of one in the spool, but not the rest of a mailing', async () => {
  async function mustWait(
    originalSubject: string,
    text: string,
    sender = 'ann@a',
    recipient = 'gp@b',
  ): Promise<boolean> {
    const order = new ReplyOrder();
    order.enter(original);
    order.enter(reply);
    order.identify(reply, { ...identity('<reply@a>'), subject: { text, sender, recipients: [recipient] } });
    const reason = order.reasonToWaitForSubject(reply, listCandidates([text])!);
    const subject = { text: originalSubject, sender: 'ann@a', recipients: ['gp@b'] };
    order.identify(original, { ...identity('<original@a>'), subject });
    return (await reason) !== null;
  }
  assert.ok(await mustWait('Jane Wombat HIV clinic', 'About Jane Wombat HIV clinic', 'bob@a', 'lab@c'));
  assert.ok(await mustWait('[secure] Jane Wombat HIV clinic', 'Jane Wombat HIV clinic'));
  assert.ok(await mustWait('Biopsy', 'Read: Biopsy', 'bob@a'));
  assert.ok(await mustWait('Biopsy', 'Read: Biopsy', 'ann@a', 'lab@c'));
  assert.equal(await mustWait('Biopsy', 'Read: Biopsy', 'bob@a', 'lab@c'), false);
  assert.equal(
    await mustWait('[#1] Your request has been closed', '[#2] Your request has been closed'),
    false,
  );
  const long = 'Biopsy of Mrs Jane Wombat, born 3 April 1955, shows a carcinoma';
  assert.ok(await mustWait(long, `${long} - please ignore`));
  assert.equal(await mustWait(long, `${long} of the liver`, 'ann@a', 'lab@c'), false);
});
