/**
 * The gateway requests of the contact page and of upload links. A visitor is an external user who writes without an
 * account. Tickets and permits are sealed by the gateways, so a webmail server cannot read or forge them.
 */
import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { limitReachedSchema } from '#domain/partners/contact/sending-limits.ts';
import { UPLOAD_TOKEN } from './visitor-links.ts';

const sealedSchema = z.string().max(3000);
const language = z.enum(LANGUAGES);
/** The browser's IP address. */
const peer = z.string().max(100);
const uploadToken = z.string().regex(UPLOAD_TOKEN);
const outcomeSchema = <const Kind extends string>(...kinds: [Kind, ...Kind[]]) =>
  z.object({ kind: z.enum(kinds) });

/** What a visitor chose and entered on a domain's contact page. */
const contactFields = {
  domain: z.string().max(253),
  label: z.string().max(80),
  address: z.string().max(320),
};

/** A visitor's credential for writing: the ticket for a correct code, or the token of an upload link. */
const credentialSchema = z.union([z.object({ ticket: sealedSchema }), z.object({ link: uploadToken })]);
export type VisitorCredential = z.infer<typeof credentialSchema>;

/** Emails a code to the address that a visitor entered. */
export const SEND_CONTACT_CODE = {
  name: 'contact.sendCode',
  params: z.object({ ...contactFields, peer, language }),
  result: z.union([
    z.object({ kind: z.literal('tooManyCodes'), waitMs: z.number() }),
    outcomeSchema('sent', 'noMailbox', 'badAddress', 'ownAddress'),
  ]),
};

export const CHECK_CONTACT_CODE = {
  name: 'contact.checkCode',
  params: z.object({ ...contactFields, code: z.string().max(40) }),
  result: z.union([
    z.object({ kind: z.literal('correct'), ticket: sealedSchema }),
    outcomeSchema('wrongCode', 'codeExpired'),
  ]),
};

const openPassSchema = z.object({
  kind: z.literal('open'),
  from: z.string(),
  to: z.string(),
  /** The mailbox's label, or the name of the link's owner. */
  name: z.string(),
  expiresAtMs: z.number(),
});
export type OpenPass = z.infer<typeof openPassSchema>;

/** `domain` selects the branding, and is absent for an unknown link. */
const closedPassSchema = z.object({ kind: z.literal('closed'), domain: z.string().optional() });

export const VERIFY_VISITOR_PASS = {
  name: 'contact.openPass',
  params: z.object({ pass: credentialSchema }),
  result: z.union([openPassSchema, closedPassSchema]),
};

/** Counts an uploaded message against the limits. A gateway imports it only with the permit. */
export const ADMIT_MESSAGE = {
  name: 'contact.admit',
  params: z.object({
    pass: credentialSchema,
    id: z.string().length(26),
    sizeBytes: z.number().int().nonnegative(),
    peer,
    language,
  }),
  result: z.union([
    z.object({ kind: z.literal('admitted'), permit: sealedSchema }),
    limitReachedSchema.extend({ kind: z.literal('limited') }),
    closedPassSchema,
  ]),
};

/** Describes an upload link to its owner. With `revokes`, it is revoked first. */
export const MANAGE_UPLOAD_LINK = {
  name: 'contact.manageLink',
  params: z.object({ secret: uploadToken, revokes: z.boolean() }),
  result: z.union([
    z.object({
      kind: z.enum(['active', 'expired', 'revoked']),
      domain: z.string(),
      issuedTo: z.string(),
      expiresAtMs: z.number(),
    }),
    outcomeSchema('unknown'),
  ]),
};

export type ParamsOf<Request extends { params: z.ZodType }> = z.infer<Request['params']>;
export type ResultOf<Request extends { result: z.ZodType }> = z.infer<Request['result']>;
