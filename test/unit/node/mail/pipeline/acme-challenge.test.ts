/** The cost of checking an ordinary message for an ACME challenge. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { DecryptedMail } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { respondToChallenge } from '#node/mail/pipeline/plan/acme-challenge.ts';

it('the header is read once, not once for each of a thousand recipients', async () => {
  const recipients = Array.from({ length: 1000 }, (_, i) => `p${i}@example.org`);
  const text = `From: bob@partner.example\r\nTo: ${recipients.join(', ')}\r\n\r\nhello\r\n`;
  const { octets, entity } = parseContent(toOctets(Buffer.from(text))) ?? assert.fail();
  let readCount = 0;
  const header = {
    ...entity.header,
    get fields() {
      readCount += 1;
      return entity.header.fields;
    },
  };
  const version = { octets, entity: { ...entity, header }, verdict: NO_PROTECTION, isUnwrapped: false };
  const message = {
    ...version,
    from: 'bob@partner.example',
    facts: { zone: 'outside' },
    versions: new Map(recipients.map((recipient) => [recipient, version])),
  } as unknown as DecryptedMail;
  const plans = recipients.map((recipient) => ({ recipient }) as unknown as RecipientPlan);
  const { notices } = await respondToChallenge(message, plans, {} as PipelinePorts);
  assert.deepEqual(notices, []);
  assert.ok(readCount < 10, `${readCount} times`);
});
