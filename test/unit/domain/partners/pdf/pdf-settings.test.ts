/** The specifications of invitations, lockouts, the policy and templates for PDF mail. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type PdfAccessEvent, pdfAccessDecider } from '#domain/partners/pdf/pdf-access.ts';
import { type PdfAddressEvent, pdfAddressDecider } from '#domain/partners/pdf/pdf-address.ts';
import { type PdfInvitationEvent, pdfInvitationDecider } from '#domain/partners/pdf/pdf-invitation.ts';
import { DEFAULT_PDF_POLICY, type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import {
  EMPTY_TEMPLATE,
  type TemplateRecord,
  templateDecider,
} from '#domain/partners/pdf/template-record.ts';
import { specification } from '#test/unit/domain/specification.ts';

describe('an invitation to choose a password', () => {
  const { given } = specification(pdfInvitationDecider);
  const facts = {
    sender: 'alice@example.org',
    recipient: 'bob@partner.example',
    spoolId: 'gw.1.a',
    invitedBy: 'alice@example.org',
    expiresAt: 100,
  };
  const invited: PdfInvitationEvent = { type: 'PdfPartnerInvited', ...facts, at: 10 };
  const expired: PdfInvitationEvent = { type: 'PdfInvitationExpired', at: 100 };
  it('is sent once, however many messages are waiting', () => {
    given()
      .when({ type: 'InvitePdfPartner', ...facts, at: 10 })
      .records(invited);
    given(invited)
      .when({ type: 'InvitePdfPartner', ...facts, spoolId: 'gw.1.b', at: 11 })
      .recordsNothing();
  });
  it('has numbered reminders, so that two gateways send each only once', () => {
    const reminded: PdfInvitationEvent = { type: 'PdfPartnerReminded', number: 1, at: 30 };
    given(invited).when({ type: 'RemindPdfPartner', number: 1, at: 30 }).records(reminded);
    given(invited, reminded).when({ type: 'RemindPdfPartner', number: 1, at: 31 }).recordsNothing();
  });
  it('ends when the recipient registers, or when it expires', () => {
    given(invited)
      .when({ type: 'AcceptPdfInvitation', at: 50 })
      .records({ type: 'PdfInvitationAccepted', at: 50 });
    given(invited).when({ type: 'ExpirePdfInvitation', at: 99 }).refuses('not-yet');
    given(invited).when({ type: 'ExpirePdfInvitation', at: 100 }).records(expired);
    given(invited, expired).when({ type: 'AcceptPdfInvitation', at: 101 }).refuses('expired');
  });
  it('is sent again for a later message', () => {
    given(invited, expired)
      .when({ type: 'InvitePdfPartner', ...facts, expiresAt: 300, at: 200 })
      .records({ type: 'PdfPartnerInvited', ...facts, expiresAt: 300, at: 200 });
  });
});

describe("an external user's account", () => {
  const { given } = specification(pdfAccessDecider);
  const failedEvent = (at: number): PdfAccessEvent => ({ type: 'PdfLoginAttempted', at });
  it('is locked for longer after every wrong password, up to a day', () => {
    const lockDurationsMs = Array.from({ length: 20 }, (_, n) => {
      const history = Array.from({ length: n + 1 }, (_, i) => failedEvent(i));
      return given(...history).state().lockedUntil - n;
    });
    assert.deepEqual(lockDurationsMs.slice(0, 5), [0, 0, 5_000, 10_000, 20_000]);
    assert.equal(lockDurationsMs.at(-1), 86_400_000);
  });
  it('neither checks nor records attempts while it is locked', () => {
    const history = [failedEvent(0), failedEvent(1), failedEvent(2)];
    given(...history)
      .when({ type: 'AttemptPdfLogin', at: 5_001 })
      .refuses('locked');
    given(...history)
      .when({ type: 'AttemptPdfLogin', at: 5_002 })
      .records(failedEvent(5_002));
    given(...history)
      .when({ type: 'CompletePdfLogin', at: 3 })
      .records({ type: 'PdfLoginSucceeded', at: 3 });
  });
  it('is unlocked by a successful sign-in or by an operator', () => {
    const history = [failedEvent(0), failedEvent(1), failedEvent(2)];
    given(...history)
      .when({ type: 'UnlockPdfAccount', at: 3 })
      .records({ type: 'PdfAccountUnlocked', at: 3 });
    // The user's IP address may be locked out because of other people's attempts.
    given().when({ type: 'UnlockPdfAccount', at: 3 }).records({ type: 'PdfAccountUnlocked', at: 3 });
    assert.deepEqual(given(...history, { type: 'PdfLoginSucceeded', at: 9 }).state(), {
      failures: 0,
      lockedUntil: 0,
      lastLogin: 9,
    });
  });
});

describe('an IP address that guesses passwords', () => {
  const { given } = specification(pdfAddressDecider);
  const failedEvent = (at: number): PdfAddressEvent => ({ type: 'PdfAddressFailed', at });
  const failures = (count: number): PdfAddressEvent[] =>
    Array.from({ length: count }, (_, i) => failedEvent(i));
  it('gets ten free attempts, then growing delays of up to half an hour, during which nothing is recorded', () => {
    assert.equal(given(...failures(9)).state().lockedUntil, 8);
    assert.equal(given(...failures(10)).state().lockedUntil, 9 + 5_000);
    assert.equal(given(...failures(40)).state().lockedUntil, 39 + 30 * 60_000);
    given(...failures(10))
      .when({ type: 'RecordIpFailure', at: 5_000 })
      .refuses('locked');
    given(...failures(10))
      .when({ type: 'RecordIpFailure', at: 5_009 })
      .records(failedEvent(5_009));
  });
  it('is forgotten after a correct password or after a day', () => {
    given(...failures(10))
      .when({ type: 'ClearIpFailures', at: 20 })
      .records({ type: 'PdfAddressCleared', at: 20 });
    given().when({ type: 'ClearIpFailures', at: 20 }).recordsNothing();
    assert.equal(given(...failures(9), failedEvent(90_000_000)).state().failures, 1);
  });
});

describe('the PDF mail policy', () => {
  const { given } = specification(pdfPolicySetting);
  const policy = (change: Partial<PdfPolicy>): PdfPolicy => ({ ...DEFAULT_PDF_POLICY, ...change });
  it('defaults to 80-bit passwords per pair, which are sent to the sender', () => {
    const { passwordPer, bits, delivery, encryption, subject } = given().state();
    assert.deepEqual(
      { passwordPer, bits, delivery, encryption, subject },
      { passwordPer: 'pair', bits: 80, delivery: 'sender', encryption: 'aes-256', subject: 'neutral' },
    );
  });
  it('is recorded as a whole when it changes, and is refused with fewer than 80 bits', () => {
    const wordsPolicy = policy({ form: 'words' });
    given().when({ value: wordsPolicy, at: 1 }).records({ type: 'PdfPolicySet', policy: wordsPolicy, at: 1 });
    given()
      .when({ value: policy({ bits: 79 }), at: 1 })
      .refuses('malformed');
    given().when({ value: DEFAULT_PDF_POLICY, at: 1 }).recordsNothing();
  });
  it('is refused if its passwords would be too long for AES-128', () => {
    given()
      .when({ value: policy({ encryption: 'aes-128', bits: 160 }), at: 1 })
      .refuses('too-many-bits-for-aes-128');
  });
  it('allows registration only with a portal or webmail, and a messenger only with an address', () => {
    given()
      .when({ value: policy({ selfRegistration: true }), at: 1 })
      .refuses('registration-needs-portal');
    given()
      .when({
        value: policy({ selfRegistration: true }),
        hasWebmail: true,
        at: 1,
      })
      .records({ type: 'PdfPolicySet', policy: policy({ selfRegistration: true }), at: 1 });
    given()
      .when({ value: policy({ delivery: 'messenger' }), at: 1 })
      .refuses('messenger-needs-address');
  });

  it('is refused with a javascript: URL for the portal', () => {
    given()
      .when({ value: policy({ portalUrl: 'javascript:alert(1)' }), at: 1 })
      .refuses('malformed');
  });
});

describe('a template', () => {
  const { given } = specification(templateDecider);
  const template: TemplateRecord = { ...EMPTY_TEMPLATE, company: 'Clinic' };
  it('accepts only plain texts and colours', () => {
    given()
      .when({ type: 'SetPdfTemplate', domain: 'example.org', template, at: 1 })
      .records({ type: 'PdfTemplateSet', domain: 'example.org', template, at: 1 });
    const withUrlAsColour = { ...template, accent: 'url(http://evil.example)' };
    given()
      .when({ type: 'SetPdfTemplate', domain: 'example.org', template: withUrlAsColour, at: 1 })
      .refuses('malformed');
    const withControlCharacter = { ...template, company: 'Clinic\u001b[2J' };
    given()
      .when({ type: 'SetPdfTemplate', domain: 'example.org', template: withControlCharacter, at: 1 })
      .refuses('malformed');
  });
  it('is removed once', () => {
    given({ type: 'PdfTemplateSet', domain: 'example.org', template, at: 1 })
      .when({ type: 'RemovePdfTemplate', at: 2 })
      .records({ type: 'PdfTemplateRemoved', at: 2 });
    given().when({ type: 'RemovePdfTemplate', at: 2 }).refuses('unknown');
  });
});
