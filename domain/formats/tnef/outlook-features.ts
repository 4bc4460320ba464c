/** Features of an Outlook message that ordinary MIME parts cannot express. */
import type { Buffer } from 'node:buffer';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import { ByteCursor, TnefError } from './byte-cursor.ts';
import { decodeCodePage, WESTERN_CODE_PAGE } from './code-page.ts';
import { namedPropertyKey } from './mapi-properties.ts';
import { isCounterProposal, isMeeting, type MailParticipants, toMeeting } from './meeting.ts';
import type { OutlookMessage } from './outlook-message.ts';

/** PSETID_Common, as stored. */
const COMMON = '0820060000000000c000000000000046';
/** [MS-OXPROPS] */
const PROPERTY = {
  reminderSet: namedPropertyKey(COMMON, 0x8503),
  verbStream: namedPropertyKey(COMMON, 0x8520),
  verbResponse: namedPropertyKey(COMMON, 0x8524),
  flagRequest: namedPropertyKey(COMMON, 0x8530),
} as const;

/** Messages, posts, documents and automatic replies. Any other class below `IPM.Note` is a custom form with fields of its own. */
const STANDARD_MESSAGE_CLASS =
  /^(?:IPM(?:\.(?:Note(?:\.(?:Rules|SMIME)\b.*)?|Post|Document(?:\..*)?|Microsoft Mail\.Note))?)?$/i;

/** The sender chooses the message class, so the trace shows only its start. */
const CLASS_CHARS_MAX = 60;

/** Lists the features as phrases for the trace, including those of attached messages. */
export function outlookOnlyFeatures(message: OutlookMessage, participants: MailParticipants): string[] {
  const { properties, messageClass, files } = message;
  const features: string[] = [];
  if (isMeeting(message)) {
    if (toMeeting(message, participants) === null) features.push('a recurring or incomplete meeting');
    else if (isCounterProposal(message)) features.push('a proposal for a new meeting time');
  } else if (!STANDARD_MESSAGE_CLASS.test(messageClass))
    features.push(`an item of message class ${sanitizeLine(messageClass).slice(0, CLASS_CHARS_MAX)}`);
  else if (properties.text(PROPERTY.flagRequest) !== '' || properties.isTrue(PROPERTY.reminderSet))
    features.push('a follow-up flag');
  if (votingOptions(message)?.length !== 0) features.push('voting buttons');
  if (getVote(message) !== '') features.push('a voting response');
  const attached = files.flatMap((file) => (file.kind === 'message' ? [file.message] : []));
  return [...features, ...attached.flatMap((inner) => outlookOnlyFeatures(inner, participants))];
}

/** The option that the sender chose; empty when the message is not a vote. */
export const getVote = ({ properties }: OutlookMessage): string => properties.text(PROPERTY.verbResponse);

/** The labels of the voting buttons; null when they cannot be read. */
export function votingOptions({ properties }: OutlookMessage): string[] | null {
  const stream = properties.octets(PROPERTY.verbStream);
  try {
    return stream === null || stream.length === 0 ? [] : readVerbs(stream);
  } catch (error) {
    if (error instanceof TnefError) return null;
    throw error;
  }
}

/** The other verbs are Reply, Forward and the like. */
const VOTE_VERB = 4;
/** The message class and two more strings follow a verb's name. */
const STRINGS_AFTER_NAME = 3;
const VERB_FLAGS_BYTES = 29;

/** [MS-OXOMSG] §2.2.1.74: the verbs with ANSI names, then the same names in Unicode. */
function readVerbs(stream: Buffer): string[] {
  const cursor = new ByteCursor(stream);
  const takeAnsi = (): Buffer => cursor.take(cursor.u8());
  const takeUnicode = (): Buffer => cursor.take(cursor.u8() * 2);
  cursor.u16(); // The version.
  const verbs: { readonly type: number; name: string }[] = [];
  for (let remaining = cursor.u32(); remaining > 0; remaining -= 1) {
    verbs.push({ type: cursor.u32(), name: decodeCodePage(WESTERN_CODE_PAGE, takeAnsi()) });
    for (let skipped = 0; skipped < STRINGS_AFTER_NAME; skipped += 1) takeAnsi();
    cursor.take(VERB_FLAGS_BYTES);
  }
  if (cursor.remaining > 2) {
    cursor.u16(); // The second version.
    for (const verb of verbs) {
      verb.name = takeUnicode().toString('utf16le');
      takeUnicode(); // The name is repeated.
    }
  }
  return verbs.filter(({ type }) => type === VOTE_VERB).map(({ name }) => name);
}
