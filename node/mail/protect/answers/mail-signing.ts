/** The keys by which our mail domains sign now, and what is checked of mail from outside. */
import { finishCopy, type SigningPorts } from '#node/mail/dkim/leaving-copy.ts';
import type { MailSigning } from '#node/mail/dkim/signing-key.ts';
import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';

export function mailSigning({ dkim, people }: Pick<ReadModels, 'dkim' | 'people'>): MailSigning {
  const signers = [...people.domains()].flatMap(({ domain }) => {
    const keys = dkim.signingOf(domain)?.keys;
    return keys
      ? [[domain, keys.map(({ algorithm, selector, keyId }) => ({ algorithm, selector, keyId }))]]
      : [];
  });
  const version = [dkim.version, ...signers.map(([domain]) => domain)].join(' ');
  return { version, checks: dkim.checks, signers: Object.fromEntries(signers) };
}

/** The last step of mails that the gateway writes by itself. */
export const finishOwnMail =
  (models: Pick<ReadModels, 'dkim' | 'people'>, ports: SigningPorts) =>
  (copy: QueueCopy): Promise<QueueCopy> =>
    finishCopy({ ...copy, writtenBy: 'gateway' }, mailSigning(models), ports);
