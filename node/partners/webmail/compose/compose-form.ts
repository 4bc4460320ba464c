/** The contents of the compose form and of a draft. Drafts are a storage format, so fields may only be added. */
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';
import { forwardSubject, replySubject } from '#domain/mail/headers/reply-subject.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { internalCoRecipients, replyRecipients } from './contacts.ts';

const RECIPIENTS_MAX = 150;
const SUBJECT_CHARS_MAX = 500;
/** The name of a message in the mailbox. */
const MESSAGE_NAME = /^[ms]\.[A-Za-z0-9._-]{1,200}$/;

/** `all` replies to all recipients in the organisation. */
const KINDS = ['new', 'answer', 'all', 'forward'] as const;
export type ComposeKind = (typeof KINDS)[number];

const addresses = z.array(z.string().max(320)).max(RECIPIENTS_MAX);
const formSchema = z.object({
  kind: z.enum(KINDS),
  /** The name of the message being replied to or forwarded, or empty. */
  about: z.union([z.literal(''), z.string().regex(MESSAGE_NAME)]),
  to: addresses,
  cc: addresses,
  subject: z.string().transform((text) => text.slice(0, SUBJECT_CHARS_MAX)),
  message: z.string(),
});

export type ComposeForm = z.infer<typeof formSchema>;

export const EMPTY_FORM: ComposeForm = { kind: 'new', about: '', to: [], cc: [], subject: '', message: '' };

/** Returns null for input that no browser would send. */
export function readForm(fields: URLSearchParams): ComposeForm | null {
  const text = (name: string): string => fields.get(name) ?? '';
  const parsed = formSchema.safeParse({
    kind: text('kind') || 'new',
    about: text('about'),
    to: fields.getAll('to'),
    // An address in To is not repeated in Cc.
    cc: fields.getAll('cc').filter((address) => !fields.getAll('to').includes(address)),
    subject: text('subject'),
    message: text('message'),
  });
  return parsed.success ? parsed.data : null;
}

export const serialiseDraft = (form: ComposeForm): Buffer => Buffer.from(JSON.stringify({ v: 1, ...form }));

export function readDraft(bytes: Uint8Array): ComposeForm {
  return formSchema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
}

/** The form's initial values for a reply or forward. */
export function createInitialForm(
  kind: Exclude<ComposeKind, 'new'>,
  originalName: string,
  header: MessageHeader,
  partner: { readonly address: string; readonly domains: readonly string[] },
  replyTo: readonly string[] = [],
): ComposeForm {
  const subject = kind === 'forward' ? forwardSubject(header.subject) : replySubject(header.subject);
  const to = kind === 'forward' ? [] : [...replyRecipients(header, replyTo, partner.domains)];
  const isInTo = (address: string): boolean =>
    to.some((recipient) => addressKey(recipient) === addressKey(address));
  const cc =
    kind === 'all' ? internalCoRecipients(header, partner).filter((address) => !isInTo(address)) : [];
  return { kind, about: originalName, to, cc, subject, message: '' };
}

/** The header of the author's copy in the sent folder. For a draft, `author` is empty. */
export function buildSentHeader(
  { to, cc, subject }: ComposeForm,
  author: string,
  sizeBytes: number,
  files: number,
): MessageHeader {
  const addressFields = { from: author, to: to.join(', '), cc: cc.join(', '), writer: author };
  return { v: 1, ...addressFields, subject, atMs: Date.now(), sizeBytes, files, messageId: '' };
}
