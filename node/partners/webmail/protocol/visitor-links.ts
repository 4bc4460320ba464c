/**
 * The URLs of the contact page and of upload links. Three values belong to an upload link, each a digest of the one
 * before: its owner's secret, which revokes it; its token, which opens it; and its id, which is all that is recorded.
 */
import { hash } from 'node:crypto';

const TOKEN_CHARS = 22;
const ID_CHARS = 24;

export const UPLOAD_TOKEN = /^[\w-]{22}$/;

/** `random` must have at least 17 bytes. */
export const toUploadSecret = (random: Uint8Array): string =>
  Buffer.from(random).toString('base64url').slice(0, TOKEN_CHARS);

export const deriveUploadToken = (secret: string): string =>
  hash('sha256', `upload token ${secret}`, 'base64url').slice(0, TOKEN_CHARS);

export const deriveUploadId = (token: string): string =>
  hash('sha256', `upload id ${token}`).slice(0, ID_CHARS);

const joinUrl = (webmailUrl: string, path: string): string => `${webmailUrl.replace(/\/+$/, '')}/${path}`;

export const uploadUrl = (webmailUrl: string, token: string): string =>
  joinUrl(webmailUrl, `upload/${token}`);

export const revokeUrl = (webmailUrl: string, secret: string): string =>
  joinUrl(webmailUrl, `upload/${secret}/revoke`);

export const contactUrl = (webmailUrl: string, domain: string): string =>
  joinUrl(webmailUrl, `contact/${domain}`);
