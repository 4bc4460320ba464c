/** The specification of an external user's webmail account. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import {
  hasShortPassword,
  type WebmailAccountEvent,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(webmailAccountDecider);
const secret = { v: 1, subject: 'partner/mia@client.example', nonce: 'AQI', ciphertext: '_wA' } as const;
const lock: PasswordLock = { v: 1, salt: 's', memoryKib: 1, passes: 1, lanes: 1, box: 'b', isMade: true };
const password = { password: secret, lock, spoolId: 'gw.1.a', sender: 'alice@example.org' };
const account = { address: 'mia@client.example', name: 'ab12', publicKey: 'pk', key: secret, ...password };
const opened = { type: 'WebmailAccountOpened', ...account, invitedUntil: null, at: 10 } as const;
const invited: WebmailAccountEvent = { ...opened, invitedUntil: 100 };
const reset = { type: 'WebmailPasswordReset', ...password, spoolId: '', by: 'operator', at: 30 } as const;
const closed: WebmailAccountEvent = { type: 'WebmailAccountClosed', by: 'operator', at: 40 };
const { type: _, ...resetFields } = reset;

describe('a webmail account', () => {
  it('is unique per user, however the address is spelled', () => {
    assert.equal(webmailAccountStream('Mia@Client.example'), 'webmail-account/mia@client.example');
  });
  it('is created once: a second attempt gets the existing account', () => {
    given()
      .when({ ...opened, type: 'OpenWebmailAccount' })
      .records(opened);
    given(opened)
      .when({ ...opened, type: 'OpenWebmailAccount', publicKey: 'another' })
      .recordsNothing();
  });
  it('keeps its key when the password changes', () => {
    given(opened)
      .when({ ...resetFields, type: 'ResetWebmailPassword' })
      .records(reset);
    const {
      opened: keyVersion,
      password: passwordVersion,
      unpublishedVersion,
    } = given(opened, reset).state();
    assert.equal(keyVersion, 1);
    assert.equal(passwordVersion, 2);
    assert.equal(unpublishedVersion, 2);
    given()
      .when({ ...resetFields, type: 'ResetWebmailPassword' })
      .refuses('unknown');
  });
  it('has no short password if it was created for one-time codes only, until one is issued', () => {
    const codeOnly = { ...opened, lock: null, isCodeOnly: true } as const;
    assert.equal(hasShortPassword(given(codeOnly).state()), false);
    assert.equal(hasShortPassword(given(codeOnly, { ...reset, lock: null }).state()), true);
    assert.equal(hasShortPassword(given(codeOnly, closed, { ...opened, lock: null }).state()), true);
  });
  it('is recorded in the old schema unless its password is short', () => {
    const getSchemaVersion = (event: WebmailAccountEvent) => webmailAccountDecider.minSchemaVersion?.(event);
    assert.equal(getSchemaVersion(opened), 1);
    assert.equal(getSchemaVersion(reset), 1);
    assert.equal(getSchemaVersion({ ...opened, lock: null }), 2);
    assert.equal(getSchemaVersion({ ...reset, lock: null }), 2);
  });
  it('remembers the first sender when an operator sets the password', () => {
    assert.equal(given(opened, { ...reset, sender: '' }).state().sender, 'alice@example.org');
  });
  it('records that the user has chosen a password, unless it was reset meanwhile', () => {
    given(opened)
      .when({ type: 'NoteWebmailPassword', password: 1, at: 20 })
      .records({ type: 'WebmailPasswordChosen', at: 20 });
    given(opened, reset).when({ type: 'NoteWebmailPassword', password: 1, at: 35 }).recordsNothing();
    assert.equal(given(opened, { type: 'WebmailPasswordChosen', at: 20 }, reset).state().chosenAt, null);
  });
  it('can have its 2FA removed, which counts as a change that has yet to be published', () => {
    const removed = { type: 'WebmailSecondStepRemoved', at: 35 } as const;
    given(opened).when({ type: 'RemoveWebmailSecondStep', at: 35 }).records(removed);
    given(invited).when({ type: 'RemoveWebmailSecondStep', at: 35 }).recordsNothing();
    given().when({ type: 'RemoveWebmailSecondStep', at: 35 }).refuses('unknown');
    const {
      twoFactorRemovedVersion,
      unpublishedVersion,
      publishedVersion,
      password: passwordVersion,
    } = given(opened, reset, removed).state();
    // The user has yet to be notified of the password as well.
    assert.equal(twoFactorRemovedVersion, 3);
    assert.equal(unpublishedVersion, 3);
    assert.equal(publishedVersion, 1);
    assert.equal(passwordVersion, 2);
  });
  it('records the handover to the messenger once per password', () => {
    const handedOver = { type: 'WebmailPasswordHandedOver', password: 1, at: 12 } as const;
    given(opened).when({ type: 'RecordWebmailHandOver', password: 1, at: 12 }).records(handedOver);
    given(opened, handedOver).when({ type: 'RecordWebmailHandOver', password: 1, at: 13 }).recordsNothing();
    given(opened, reset).when({ type: 'RecordWebmailHandOver', password: 1, at: 33 }).recordsNothing();
    assert.equal(given(opened, handedOver, { ...reset, by: 'sender' }).state().handedOver, false);
    // An operator has passed it on by telephone.
    assert.equal(given(opened, reset).state().handedOver, true);
  });
});

describe('a closed webmail account', () => {
  it('is replaced by a new one with a new key when the next message arrives', () => {
    const next = { ...opened, publicKey: 'next', at: 50 };
    given(opened, closed)
      .when({ ...next, type: 'OpenWebmailAccount' })
      .records(next);
    assert.equal(given(opened, closed, next).state().opened, 3);
  });
  it('is reopened with its previous key', () => {
    given(opened, closed)
      .when({ ...resetFields, type: 'ReopenWebmailAccount', at: 50 })
      .records({ type: 'WebmailAccountReopened', at: 50 }, { ...reset, at: 50 });
    given(opened)
      .when({ ...resetFields, type: 'ReopenWebmailAccount' })
      .refuses('already-open');
    const state = given(opened, closed, { type: 'WebmailAccountReopened', at: 50 }, reset).state();
    assert.equal(state.status, 'open');
    assert.equal(state.opened, 1);
    assert.equal(state.password, 4);
    assert.equal(state.closed, null);
  });
  it('accepts no other change', () => {
    given(opened, closed).when({ type: 'CloseWebmailAccount', by: 'partner', at: 50 }).refuses('unknown');
    given(opened, closed)
      .when({ ...resetFields, type: 'ResetWebmailPassword' })
      .refuses('unknown');
  });
  it('is reported to the servers once', () => {
    const changePublished = { type: 'WebmailChangeTold', change: 2, at: 41 } as const;
    given(opened, closed)
      .when({ type: 'RecordWebmailChangeTold', change: 2, at: 41 })
      .records(changePublished);
    given(opened, closed, changePublished)
      .when({ type: 'RecordWebmailChangeTold', change: 2, at: 42 })
      .recordsNothing();
    // A change made in the meantime still has to be reported.
    given(opened, reset, closed)
      .when({ type: 'RecordWebmailChangeTold', change: 2, at: 42 })
      .recordsNothing();
  });
});

describe('an invitation to webmail', () => {
  it('ends when the user has chosen a password or an operator has set one', () => {
    assert.equal(given(invited).state().invitedUntil, 100);
    assert.equal(given(invited, { type: 'WebmailPasswordChosen', at: 20 }).state().invitedUntil, null);
    assert.equal(given(invited, reset).state().invitedUntil, null);
  });
  it('closes the account when it expires, and not before', () => {
    given(invited).when({ type: 'ExpireWebmailInvitation', at: 99 }).refuses('not-yet');
    given(invited)
      .when({ type: 'ExpireWebmailInvitation', at: 100 })
      .records({ type: 'WebmailAccountClosed', by: 'gateway', at: 100 });
    given(opened).when({ type: 'ExpireWebmailInvitation', at: 100 }).recordsNothing();
  });
  it('is repeated once for each reminder', () => {
    const reminded = { type: 'WebmailPartnerReminded', number: 1, at: 20 } as const;
    given(invited).when({ type: 'RemindWebmailPartner', number: 1, at: 20 }).records(reminded);
    given(invited, reminded).when({ type: 'RemindWebmailPartner', number: 1, at: 21 }).recordsNothing();
    given(opened).when({ type: 'RemindWebmailPartner', number: 1, at: 21 }).recordsNothing();
  });
});
