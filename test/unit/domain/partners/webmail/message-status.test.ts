/** Recalling a webmail message, notifying its sender, and how often a recipient is notified of new messages. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  mailboxNotificationsDecider,
  type NotificationEvent,
} from '#domain/partners/webmail/mailbox-notifications.ts';
import {
  combinedResult,
  type MessageStatusEvent,
  messageStatusDecider,
} from '#domain/partners/webmail/message-status.ts';
import { specification } from '#test/unit/domain/specification.ts';

const statusSpec = specification(messageStatusDecider);
const facts = { recipient: 'mia@client.example', sender: 'alice@example.org', by: 'operator' } as const;
const servers = ['one', 'two'];
const recalled: MessageStatusEvent = { type: 'WebmailLetterRecalled', ...facts, servers, at: 1 };
const responseEvent = (server: string, found: 'unread' | 'read' | 'gone') =>
  ({ type: 'WebmailRecallAnswered', server, found, node: 'a', at: 2 }) as const;

describe('a recall', () => {
  it('is requested once', () => {
    const command = { type: 'RecallMessage', ...facts, servers, at: 1 } as const;
    statusSpec.given().when(command).records(recalled);
    statusSpec.given(recalled).when(command).recordsNothing();
  });

  it('succeeds only when every server has hidden the message', () => {
    const outcomeAfter = (...events: MessageStatusEvent[]) =>
      statusSpec.given(recalled, ...events).state().recall?.outcome;
    assert.equal(outcomeAfter(responseEvent('one', 'unread')), null);
    assert.equal(outcomeAfter(responseEvent('one', 'unread'), responseEvent('two', 'unread')), 'unread');
    assert.equal(outcomeAfter(responseEvent('one', 'unread'), responseEvent('two', 'gone')), 'unread');
    assert.equal(outcomeAfter(responseEvent('one', 'gone'), responseEvent('two', 'gone')), 'gone');
  });

  it('reports the message as read if any server has shown it', () => {
    assert.equal(statusSpec.given(recalled, responseEvent('two', 'read')).state().recall?.outcome, 'read');
    statusSpec
      .given(recalled, responseEvent('two', 'read'))
      .when({ type: 'RecordRecallResponse', server: 'one', found: 'unread', node: 'b', at: 3 })
      .recordsNothing();
  });
});

describe('a withdrawal or an expiry', () => {
  const confirmedEvent = (action: 'withdraw' | 'expire', server: string, requestedAt = 1) =>
    ({
      type: 'WebmailAccessChangeConfirmed',
      action,
      requestedAt,
      server,
      found: 'read',
      node: 'a',
      at: 9,
    }) as const;

  it('has no result while one server may still show the message', () => {
    const withdrawn = { type: 'WebmailAccessWithdrawn', ...facts, servers, at: 1 } as const;
    const events = [withdrawn, confirmedEvent('withdraw', 'one')];
    assert.equal(combinedResult([statusSpec.given(...events).state()], 'withdraw'), null);
    assert.equal(
      combinedResult([statusSpec.given(...events, confirmedEvent('withdraw', 'two')).state()], 'withdraw'),
      'withdrawn',
    );
  });

  it('is not confirmed by the response to an earlier expiry', () => {
    const expirySetAt = (at: number) =>
      ({ type: 'WebmailExpirySet', ...facts, servers, untilMs: 100 * at, at }) as const;
    statusSpec
      .given(expirySetAt(1), expirySetAt(2))
      .when({ ...confirmedEvent('expire', 'one', 1), type: 'ConfirmAccessChange' })
      .recordsNothing();
    statusSpec
      .given(expirySetAt(2))
      .when({ ...expirySetAt(1), type: 'SetExpiry' })
      .recordsNothing();
  });
});

it('a recipient with two copies has read the message if either was read', () => {
  const unread = statusSpec
    .given(recalled, responseEvent('one', 'unread'), responseEvent('two', 'unread'))
    .state();
  assert.equal(combinedResult([unread, statusSpec.given(recalled).state()], 'recall'), null);
  assert.equal(
    combinedResult([unread, statusSpec.given(recalled, responseEvent('one', 'read')).state()], 'recall'),
    'was-read',
  );
});

describe('a notification about a message', () => {
  it('is sent by the gateway that recorded it', () => {
    const senderNotified: MessageStatusEvent = { type: 'WebmailSenderTold', what: 'read', node: 'a', at: 5 };
    statusSpec.given().when({ type: 'TellOfLetter', what: 'read', node: 'a', at: 5 }).records(senderNotified);
    statusSpec
      .given(senderNotified)
      .when({ type: 'TellOfLetter', what: 'read', node: 'b', at: 6 })
      .recordsNothing();
    assert.equal(statusSpec.given(senderNotified).state().notifiedBy.read, 'a');
  });
});

describe('combined notifications for several messages', () => {
  const notificationsSpec = specification(mailboxNotificationsDecider);
  const first: NotificationEvent = {
    type: 'WebmailPartnerTold',
    what: 'letters',
    item: 'one',
    node: 'a',
    at: 100,
  };
  const notify = (item: string, at: number) =>
    ({ type: 'NotifyRecipient', what: 'letters', item, node: 'b', minIntervalMs: 60, at }) as const;

  it('are sent once per period', () => {
    notificationsSpec.given(first).when(notify('two', 159)).recordsNothing();
    const { type: _, minIntervalMs: __, ...second } = notify('two', 160);
    notificationsSpec
      .given(first)
      .when(notify('two', 160))
      .records({ type: 'WebmailPartnerTold', ...second });
  });

  it('are not sent twice for one message', () => {
    notificationsSpec.given(first).when(notify('one', 500)).recordsNothing();
  });
});
