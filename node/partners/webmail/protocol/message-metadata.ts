/**
 * What the gateways want to know of a letter when a webmail server has something to say about it: sealed to their own key, so that the
 * server keeps it and cannot read it.
 */
import { z } from 'zod';
import { sealToPublicKey } from '#node/storage/spool/sealed-box.ts';

const metadataSchema = z.object({
  v: z.literal(1),
  /** The letter's name: what is about another one is none of this one's. */
  item: z.string(),
  /** One of ours. */
  sender: z.string(),
  /** Empty where a rule hides it. */
  subject: z.string(),
  messageId: z.string(),
  atMs: z.number(),
  /** The read receipt: `asked` if the message requested one, `never` if none may be sent. */
  receipt: z.enum(['asked', 'by-policy', 'never']),
});

export type MessageMetadata = z.infer<typeof metadataSchema>;

const SUBJECT_CHARS_MAX = 100; // The sender finds it by its beginning.
const MESSAGE_ID_CHARS_MAX = 500;

/** `publicKey`: of the gateways, raw X25519. */
export function sealMetadata(about: MessageMetadata, publicKey: Uint8Array): string {
  const { subject, messageId } = about;
  const short = {
    ...about,
    subject: subject.slice(0, SUBJECT_CHARS_MAX).toWellFormed(),
    messageId: messageId.length <= MESSAGE_ID_CHARS_MAX ? messageId : '',
  };
  return sealToPublicKey(publicKey, Buffer.from(JSON.stringify(short))).toString('base64url');
}

/** Null: it is about another letter, or nothing was said. Rejects when the keys are away. */
export async function openMetadata(
  { item, about }: { readonly item: string; readonly about?: string | undefined },
  openBox: (box: Uint8Array) => Promise<Uint8Array>,
): Promise<MessageMetadata | null> {
  if (about === undefined) return null;
  const opened = await openBox(Buffer.from(about, 'base64url'));
  const read = metadataSchema.safeParse(JSON.parse(Buffer.from(opened).toString('utf8')));
  return read.success && read.data.item === item ? read.data : null;
}
