/** A built-in server always has an unused pairing secret on offer, so that its gateway can replace the credentials. */
import { existsSync, rmSync } from 'node:fs';
import { type BuiltInOffer, readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { hasBuiltInSecret, newBuiltInSecret, type Pairing } from './pairing.ts';

export function offerPairing(
  layout: Pick<Layout, 'webmail' | 'webmailPairingOffer'>,
  pairing: Pairing,
  server: Omit<BuiltInOffer, 'secret'>,
): Pairing {
  function offer(): void {
    // The gateway may already have recorded the previous secret.
    const previous = readPairingOffer(layout)?.secret;
    const secret =
      previous !== undefined && hasBuiltInSecret(layout.webmail) && pairing.isRedeemable(previous)
        ? previous
        : newBuiltInSecret(layout.webmail);
    writeDurable(layout.webmailPairingOffer, JSON.stringify({ ...server, secret } satisfies BuiltInOffer));
  }

  offer();
  return {
    isKnown: pairing.isKnown,
    isRedeemable: pairing.isRedeemable,
    get hasOwner() {
      return pairing.hasOwner;
    },
    pair(certificate, secret, owner) {
      const result = pairing.pair(certificate, secret, owner);
      if (result === 'paired') offer();
      return result;
    },
  };
}

/** An offer left by an earlier built-in server would let a gateway treat a separate server's mailboxes as its own. */
export function withdrawOffer({ webmailPairingOffer }: Pick<Layout, 'webmailPairingOffer'>): void {
  // A separate server may have no access to the gateway's folders.
  if (existsSync(webmailPairingOffer)) rmSync(webmailPairingOffer);
}
