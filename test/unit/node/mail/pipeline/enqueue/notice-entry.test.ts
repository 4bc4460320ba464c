/** The queue entry of a notice about a message whose verified TLS has failed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { buildNoticeEntry } from '#node/mail/pipeline/enqueue/notice-entry.ts';

const message = {
  header: {
    spoolId: 'spool-1',
    session: { receivedAtMs: 1 },
    envelope: { sender: 'anna@example.org', recipients: [] },
    tlsFailure: {},
  },
  entity: { header: { fields: [] } },
  facts: { zone: 'inside', subject: 'Results' },
  plans: [],
  domainOwners: new Map(),
  recipientFacts: new Map(),
};

function ignoresPolicy(fields, tlsFallbackIgnoresPolicy: boolean): boolean {
  const notice = {
    key: 'notice',
    kind: 'mail',
    sender: 'anna@example.org',
    to: 'jo@partner.example',
    zone: 'outside',
    chunks: [],
    reportQuotesOriginal: true,
    ...fields,
  };
  const ports = { settings: { tlsFallbackIgnoresPolicy } };
  return buildNoticeEntry(message, notice, 0, ports).header.ignoresTlsDemands === true;
}

it("lets a webmail notification ignore the domain's policy only with send.tlsFallbackIgnoresPolicy", () => {
  assert.equal(ignoresPolicy({ replacesMessage: true }, true), true);
  assert.equal(ignoresPolicy({ replacesMessage: true }, false), false);
});

it('never lets an invitation ignore it, because its holder chooses the password', () => {
  assert.equal(ignoresPolicy({}, true), false);
});
