/** Chooses the reply details in a PDF's link. The link must stay short, and replies go only to our own users. */
import { addressKey } from '#domain/formats/address/address.ts';
import type { PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import type { LinkDetails } from '#node/partners/pdf-passwords/link-token.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** About a dozen addresses. */
const ADDRESS_BYTES_MAX = 300;
const NAME_BYTES_MAX = 80;
/** Two quotes and a comma in JSON. */
const ADDRESS_OVERHEAD_BYTES = 3;

type ReplyRequest = Pick<PdfPasswordRequest, 'sender' | 'recipient' | 'addresses' | 'signIn'>;

export function buildReplyDetails(
  { users }: Pick<ReadModels, 'users'>,
  { sender, recipient, addresses, signIn }: ReplyRequest,
  password: number,
): LinkDetails {
  const seen = new Set([addressKey(recipient)]);
  let bytes = 0;
  let omitsSome = false;
  const tryInclude = (address: string): boolean => {
    if (seen.has(addressKey(address))) return false;
    seen.add(addressKey(address));
    const isInternal = users.findDomain(address) !== null;
    if (isInternal) bytes += Buffer.byteLength(address) + ADDRESS_OVERHEAD_BYTES;
    const isIncluded = isInternal && bytes <= ADDRESS_BYTES_MAX;
    omitsSome ||= !isIncluded;
    return isIncluded;
  };
  const to = addresses.replyTo.filter(tryInclude);
  if (to.length === 0) seen.add(addressKey(sender));
  const cc = addresses.others.filter(tryInclude);
  const codes = signIn.filter((method) => method !== 'password');
  const { name = '' } = addresses;
  return {
    password,
    to: to.length > 0 ? to : undefined,
    cc: cc.length > 0 ? cc : undefined,
    omitsSome: omitsSome || undefined,
    codes: codes.length > 0 ? codes : undefined,
    name: name !== '' && Buffer.byteLength(name) <= NAME_BYTES_MAX ? name : undefined,
  };
}
