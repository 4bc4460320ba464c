/** The step that takes an item out of use during an erasure, for each kind of item. Every step is idempotent. */

import type { Decider } from '#domain/kernel/decider.ts';
import { uploadLinkDecider, uploadLinkStream } from '#domain/partners/contact/upload-link.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { phoneNumberStream, phoneRecordDecider } from '#domain/partners/sms/phone-record.ts';
import { webmailAccountDecider, webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { keyAssignmentDecider, keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import { delegationDecider, delegationStream } from '#domain/users/delegation.ts';
import type { Erasable, ErasedKind } from '#domain/users/erasure/erasure.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import { generateUnusableKey } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { type CommandMeta, execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { PersonalDataDeps } from './find-personal-data.ts';

type Step = (id: string, meta: CommandMeta) => Promise<unknown>;

export interface StepPorts extends PersonalDataDeps {
  readonly ca: Pick<CertificateAuthority, 'revoke'>;
}

/** A refusal means that the item has changed in the meantime. The next round finds what is left of it. */
export function createSteps(deps: StepPorts, address: string, recorded: Erasable): Record<ErasedKind, Step> {
  const { ledger, models, keys } = deps;
  const at = deps.nowMs();
  const run = <C, E extends { readonly type: string }, S, R extends string>(
    decider: Decider<C, E, S, R>,
    stream: string,
    command: NoInfer<C>,
    meta: CommandMeta,
  ) => execute(ledger, decider, stream, command, meta);
  const eraseCertificate: Step = (id, meta) =>
    run(certificateDecider, certificateStream(id), { type: 'EraseCertificate', at }, meta);
  return {
    seat: (_, meta) => run(userDecider, userStream(address), { type: 'RemoveUser', at }, meta),
    request: (_, meta) =>
      run(externalRequestDecider, externalRequestStream(address), { type: 'EraseExternalRequest', at }, meta),
    deputy: (absentUser, meta) =>
      run(delegationDecider, delegationStream(absentUser), { type: 'RemoveDelegate', at }, meta),
    'upload-link': (id, meta) =>
      run(uploadLinkDecider, uploadLinkStream(id), { type: 'EraseUploadLink', at }, meta),
    assignment(id, meta) {
      const [key, target] = splitId(id);
      const command = { type: 'UnassignKey', target, key, at } as const;
      return run(keyAssignmentDecider, keyAssignmentStream(target), command, meta);
    },
    async 'own-certificate'(id, meta) {
      // External senders must stop encrypting to a key that no longer exists.
      if ((models.certificates.get(id)?.facts.notAfter ?? 0) > at)
        await deps.ca.revoke(id, 'cessationOfOperation', metaForStep(meta, 'revoke'));
      await eraseCertificate(id, meta);
    },
    certificate: eraseCertificate,
    'openpgp-key': (id, meta) =>
      run(partnerKeyDecider, partnerKeyStream(id), { type: 'ErasePartnerKey', at }, meta),
    'private-key': (id, meta) => run(keyRecordDecider, keyStream(id), { type: 'EraseKey', at }, meta),
    profile: (_, meta) => run(partnerDecider, partnerStream(address), { type: 'ErasePartner', at }, meta),
    'pdf-password': (id, meta) =>
      run(pdfPairDecider, pdfPairStream(splitId(id)[1], address), { type: 'ErasePdfPasswords', at }, meta),
    async mailbox(_, meta) {
      const command = { type: 'EraseWebmailAccount', publicKey: generateUnusableKey(), at } as const;
      for (const { suffix } of models.webmail.listAccounts(address))
        await run(
          webmailAccountDecider,
          webmailAccountStream(address, suffix),
          command,
          metaForStep(meta, suffix),
        );
    },
    'phone-number': (_, meta) =>
      run(phoneRecordDecider, phoneNumberStream(address), { type: 'RemovePhoneNumber', at }, meta),
    async 'list-row'(list, meta) {
      const { kind = null, size = 0, version = 0 } = models.directory.list(list)?.state ?? {};
      if (kind === null) return;
      const change = {
        list,
        kind,
        version,
        set: [],
        gone: [address],
        size: size - 1,
        losing: 1,
        confirmed: true,
      };
      await run(userListDecider, userListStream(list), { type: 'ImportUserList', ...change, at }, meta);
    },
    'data-key': (subject) => keys.eraseDataKey({ subject, keyIds: recorded['private-key'] ?? [] }),
  };
}

/** Splits at the first space. */
export const splitId = (id: string): [string, string] => [
  id.slice(0, id.indexOf(' ')),
  id.slice(id.indexOf(' ') + 1),
];
