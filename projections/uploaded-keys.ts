/**
 * The certificates and OpenPGP keys that are trusted only because they were uploaded in webmail, by stream. A sender who
 * got the account's password could have done that, so the trust counts only for that sender's organisation.
 */
import { getDomain } from '#domain/formats/address/address.ts';
import { TableProjection } from './folds.ts';
import type { RecordedEvent } from './recorded-event.ts';
import type { WebmailProjection } from './webmail.ts';

const UPLOAD_REASON_PREFIX = 'uploaded in webmail, in the account for ';
const TRUST_EVENT = /^(?:Certificate|PartnerKey)(Trusted|Distrusted|Revoked|Erased)$/;

/** The reason for the events of an upload. It names the account in a way that every log format can hold. */
export const uploadReason = (accountSender: string): string =>
  `${UPLOAD_REASON_PREFIX}${getDomain(accountSender)}`;

/** The mail domain of the account's sender. Releases up to 0.3.0 did not record the account, so there may be several. */
type Upload = readonly string[];

export class UploadedKeysProjection extends TableProjection<readonly Upload[]> {
  readonly #webmail: WebmailProjection;

  constructor(webmail: WebmailProjection) {
    super();
    this.#webmail = webmail;
  }

  apply({ stream, kind, actor, reason }: RecordedEvent): void {
    const change = TRUST_EVENT.exec(kind)?.[1];
    if (change === undefined) return;
    if (change !== 'Trusted' || !actor.startsWith('partner/')) {
      this.rows.delete(stream);
      return;
    }
    const upload = reason.startsWith(UPLOAD_REASON_PREFIX)
      ? [reason.slice(UPLOAD_REASON_PREFIX.length)]
      : this.#webmail.listAccounts(actor.slice('partner/'.length)).map(({ sender }) => getDomain(sender));
    this.rows.set(stream, [...this.listUploads(stream), upload]);
  }

  /** Empty if the key's trust does not come from an upload. */
  listUploads(stream: string): readonly Upload[] {
    return this.rows.get(stream) ?? [];
  }
}
