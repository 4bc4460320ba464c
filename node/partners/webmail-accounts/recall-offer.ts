/**
 * What a notice needs so that its addressee can recall a message: a link to the recall page, and a reference that
 * works by email. The link holds a sealed token. The reference has a MAC over the message and the addressee, and is
 * carried by the notice's Message-ID or by the subject of a prepared email.
 */

import { timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';
import { subjectTopic } from '#domain/partners/webmail/outlook-recall.ts';
import type { RecallLinks } from '#domain/partners/webmail/recall-notices.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { createPageLink, openPageToken, shortenSubject } from './page-token.ts';

const LISTED_MAX = 5; // With more, some mail clients would truncate the Message-ID.
const MAILBOX_CHARS = 12;
const MAC_CHARS = 22;
/** take-back.<spool id>.<all, or number-mailbox_…>.<MAC> */
const REFERENCE = /take-back\.([a-z0-9-]+\.\d+\.[0-9A-Z]{26})\.(all|(?:\d+-[0-9a-f]{12}_?)+)\.([\w-]{22})/;

type MacKeys = Pick<KeysPort, 'mac'>;

export interface ListedCopy {
  readonly item: string;
  /** The mailbox's name, or its beginning. */
  readonly mailbox: string;
}

/** `copies` is null for all recipients. A short list lets a gateway recall them even without the message's trace. */
export interface RecallScope {
  readonly spoolId: string;
  readonly copies: readonly ListedCopy[] | null;
}

interface RecallOfferInput extends RecallScope {
  /** The addressee of the notice. */
  readonly to: string;
  readonly subject: string;
  /** The address that the notice comes from. */
  readonly gateway: string;
  /** Null if the policy does not offer the page. */
  readonly webmailUrl: string | null;
}

export async function createRecallOffer(
  keys: Pick<KeysPort, 'mac' | 'sealToken'>,
  { spoolId, copies, to, subject, gateway, webmailUrl }: RecallOfferInput,
): Promise<{ readonly reference: string; readonly links: RecallLinks | null }> {
  const entries = copies?.map(
    ({ item, mailbox }) => `${item.split('.').at(-1)}-${mailbox.slice(0, MAILBOX_CHARS)}`,
  );
  const list = entries && entries.length <= LISTED_MAX ? entries.join('_') : 'all';
  const reference = `take-back.${spoolId}.${list}.${await computeMac(keys, spoolId, list, to)}`;
  if (webmailUrl === null) return { reference, links: null };
  const mailto = (command: string): string => `mailto:${gateway}?subject=${command}%20${reference}`;
  const page = await createPageLink(keys, webmailUrl, 'recall', [spoolId, to, shortenSubject(subject)]);
  return { reference, links: { page, recall: mailto('Recall'), withdraw: mailto('Withdraw') } };
}

/** Returns null unless this cluster made the token. */
export async function openRecallToken(
  keys: Pick<KeysPort, 'openToken'>,
  token: string,
): Promise<{ readonly spoolId: string; readonly holder: string; readonly subject: string } | null> {
  const content = await openPageToken(keys, 'recall', token, z.tuple([z.string(), z.string(), z.string()]));
  if (content === null) return null;
  const [spoolId, holder, subject] = content;
  return { spoolId, holder, subject };
}

export const hasReference = (text: string): boolean => REFERENCE.test(text);

/** Returns null unless `text` has a reference that was made for `sender`. */
export async function verifyReference(
  keys: MacKeys,
  text: string,
  sender: string,
): Promise<RecallScope | null> {
  const [, spoolId, list = '', mac = ''] = REFERENCE.exec(text) ?? [];
  if (spoolId === undefined) return null;
  if (!timingSafeEqual(Buffer.from(await computeMac(keys, spoolId, list, sender)), Buffer.from(mac)))
    return null;
  const parseCopy = (entry: string): ListedCopy => {
    const [number = '', mailbox = ''] = entry.split('-');
    return { item: `m.${spoolId}.${number}`, mailbox };
  };
  return { spoolId, copies: list === 'all' ? null : list.split('_').map(parseCopy) };
}

/** Lets the trace find a message by its subject without storing the subject. */
export async function topicDigest(keys: MacKeys, author: string, subject: string): Promise<string> {
  const data = Buffer.from(`topic of a message|${addressKey(author)}|${subjectTopic(subject)}`);
  return Buffer.from(await keys.mac({ purpose: 'status-header', data })).toString('hex', 0, 16);
}

async function computeMac(keys: MacKeys, spoolId: string, list: string, sender: string): Promise<string> {
  const data = Buffer.from(`take back a letter|${spoolId}|${list}|${addressKey(sender)}`);
  const mac = await keys.mac({ purpose: 'status-header', data });
  return Buffer.from(mac).toString('base64url').slice(0, MAC_CHARS);
}
