/** The add-in benchmark: a preview of the mail add-in for 20 recipients with certificates, over HTTP. */
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import { CONTENT_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { runAddInGateway } from '#test/support/gateway/add-in.ts';
import { SENDER } from './bench-gateway.ts';
import { type BenchRow, figureRow, inRounds } from './bench-row.ts';
import { addPartners, addressOfPartner, trustedAuthority } from './many-partners.ts';

const RECIPIENTS = 20;
const ROUNDS = 30; // Within a user's rate limit.

export async function bench(): Promise<BenchRow[]> {
  const { gateway, signIn, preview } = await runAddInGateway();
  try {
    const { admin } = gateway;
    const choices = { withoutKey: 'pdf', otherMail: 'encrypt-if-possible', content: CONTENT_TEMPLATES };
    const book = ruleSetFromChoices(ruleChoicesSchema.parse(choices));
    const version = async (): Promise<number> =>
      (await admin.query<{ version: number }>('policy.state')).version;
    await admin.mutate('policy.saveDraft', { book, version: await version() });
    await admin.mutate('policy.publish', { version: await version(), reason: 'bench' });
    await addPartners(gateway, await trustedAuthority(gateway), 0, RECIPIENTS);
    const token = await signIn(SENDER);
    const to = Array.from({ length: RECIPIENTS }, (_, n) => addressOfPartner(n));
    const durations = await inRounds(1 + ROUNDS, async () => {
      const startMs = performance.now();
      const { recipients } = await preview(token, { from: SENDER, to });
      if (recipients.some(({ result }) => result !== 'smime')) throw new Error(JSON.stringify(recipients));
      return performance.now() - startMs;
    });
    // The first preview also compiles the rules and validates the certificates.
    return [figureRow('P42', 'mail add-in: preview for 20 known recipients', 'ms', durations.slice(1))];
  } finally {
    await gateway.remove();
  }
}
