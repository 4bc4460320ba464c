/** Recognises the automatic responses that a proof of delivery may have triggered, and that must not cause another one. Pure. */

import { firstValue, type Header } from '#domain/formats/mime/header.ts';

/** `auto-generated` does not count: applications that send invoices set it, and their messages need proofs. */
export const isAutomaticResponse = (header: Header): boolean =>
  /^auto-replied\b/i.test(firstValue(header, 'auto-submitted') ?? '') ||
  firstValue(header, 'x-ms-exchange-inbox-rules-loop') !== null;
