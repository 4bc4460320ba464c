/** How external users reach an organisation. Shown at the end of its emails and pages. */

import { z } from 'zod';
import { customTextSchema } from '#domain/kernel/text/custom-texts.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

/** Uses `refine`, because a `regex` would be published in the API's schema, and not every language can parse `\p{…}`. */
function optionalText(pattern: RegExp, expectation: string, charsMax: number) {
  const anchored = new RegExp(`^(?:${pattern.source})?$`, 'u');
  return z
    .string()
    .max(charsMax)
    .refine((text) => anchored.test(text), expectation)
    .default('');
}
const webPage = optionalText(
  /https?:\/\/[^\s\p{C}/@"<>\\]+(?:\/[^\s\p{C}"<>\\]*)?/u,
  FIELD_MESSAGES.beginsWithHttps,
  500,
);

/** An empty field is not shown. */
export const contactDetailsSchema = z.strictObject({
  phone: optionalText(/[+(]{0,2}\d[\d ()./-]{2,}/u, FIELD_MESSAGES.telephone, 40),
  email: optionalText(/[^\s\p{C}@"<>?&%,;]+@[^\s\p{C}@"<>?&%,;]+/u, FIELD_MESSAGES.address, 254),
  /** The postal address, on one or more lines. */
  address: customTextSchema.max(300).default(''),
  /** The page with the legal notice. */
  legalUrl: webPage,
  /** The page with the privacy policy. */
  privacyUrl: webPage,
});

export type ContactDetails = z.infer<typeof contactDetailsSchema>;

/** RFC 3966. The trunk prefix in `+44 (0)20 …` is not dialled. */
export const telUrl = (phone: string): string =>
  `tel:${phone.replace(/^(\+[\d ]+)\(0\)/, '$1').replace(/[^\d+]/g, '')}`;
