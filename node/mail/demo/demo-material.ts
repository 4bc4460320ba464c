/**
 * The demo partner's addresses, and the files in the mailbox folder that hold its public keys. `bootstrap` imports
 * them into the event log.
 */
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';

export const DEMO_USER = 'alice@example.org';
/** Has an S/MIME certificate. */
export const DEMO_PARTNER = 'bob@partner.example';
/** Has an OpenPGP key. */
export const DEMO_PARTNER_PGP = 'bob+pgp@partner.example';
export const DEMO_PARTNER_NAME = 'Bob Partner';

/** DER. Written last, so its presence implies that the OpenPGP key exists too. */
export const demoCertificateFile = (layout: Layout): string => join(layout.mailbox, `${DEMO_PARTNER}.cer`);
/** Binary transferable public key. */
export const demoOpenPgpFile = (layout: Layout): string => join(layout.mailbox, `${DEMO_PARTNER_PGP}.pgp`);
