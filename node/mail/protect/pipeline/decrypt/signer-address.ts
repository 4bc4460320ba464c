/**
 * Whose signature it is: the certificate or key must hold the one address in From, or the one in Sender, who then signed
 * on behalf of the other (RFC 8550 §3, RFC 5322 §3.6.2). The gateway of a mail domain signs for all addresses of just that
 * domain, and never as one of them.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { LayerReport } from '#domain/mail/verdict.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import type { OpenContext } from './layer.ts';

type SignedLayer = Extract<LayerReport, { kind: 'signed' }>;

/** The layer with the address that counts in front; no longer valid when there is none. */
export function signedBySender(layer: SignedLayer, { from, sender }: OpenContext): SignedLayer {
  if (layer.signer === null) return layer;
  const { addresses, gatewayOf } = layer.signer;
  if (gatewayOf !== undefined && layer.outcome === 'valid') {
    const isItsDomain = from !== null && domainOf(from) === gatewayOf;
    return isItsDomain
      ? { ...layer, outcome: 'gateway' }
      : { ...layer, outcome: 'not-verified', problem: from === null ? 'from-ambiguous' : 'address-mismatch' };
  }
  const place = (wanted: string | null): number =>
    wanted === null ? -1 : addresses.findIndex((address) => addressKey(address) === addressKey(wanted));
  const bound = place(from);
  const at = bound >= 0 ? bound : place(sender);
  const first = addresses[at];
  const named = first === undefined ? addresses : [first, ...addresses.filter((_, i) => i !== at)];
  const known = { ...layer, signer: { ...layer.signer, addresses: named } };
  // The missing CA certificate could not make it the sender's signature.
  if (layer.problem === 'issuer-unavailable' && bound < 0) return { ...known, problem: 'not-trusted' };
  if (layer.outcome !== 'valid' || bound >= 0) return known;
  const isNamedGateway = from !== null && addresses.some((one) => domainOfKeys(one) === domainOf(from));
  const problem =
    from === null ? 'from-ambiguous' : isNamedGateway ? 'gateway-not-trusted' : 'address-mismatch';
  const onBehalf = from !== null && at >= 0;
  return { ...known, outcome: 'not-verified', problem, ...(onBehalf ? { onBehalf } : {}) };
}

/** For a signer whose revocation status could not be checked: never valid, and any other problem comes first. */
export function withoutRevocationCheck(layer: SignedLayer): SignedLayer {
  if (layer.outcome !== 'not-verified')
    return { ...layer, outcome: 'not-verified', problem: 'revocation-unknown' };
  return layer.onBehalf ? markedUnchecked(layer) : layer;
}

/** For a report that names the signer under another problem than `revocation-unknown`. */
export const markedUnchecked = (layer: SignedLayer): SignedLayer =>
  layer.signer ? { ...layer, signer: { ...layer.signer, revocationUnchecked: true } } : layer;

/** `address`: canonical, so that its domain is. */
export const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

/** The address in Sender; null when there is not exactly one. */
export function senderOf(header: Header): string | null {
  const [field, second] = fieldsNamed(header, 'sender');
  if (field === undefined || second !== undefined) return null;
  const list = parseAddressList(field.value);
  return list.ok && list.mailboxes.length === 1 ? (list.mailboxes[0]?.address.text ?? null) : null;
}
