/** HTTP basics shared by the portal, webmail and the key server. */
import type { FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { isLanguage } from './texts/languages.ts';

/** The first of the browser's that we speak (RFC 9110 §12.5.4; browsers send them in order of preference). */
export function browserLanguage(request: FastifyRequest): Language {
  const wanted = (request.headers['accept-language'] ?? '').toLowerCase().split(',');
  return wanted.map((range) => range.trim().slice(0, 2)).find(isLanguage) ?? 'en';
}
