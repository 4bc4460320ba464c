/** `fetch.proxy`: the forward proxy for outgoing HTTP. */
import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { isRange, splitRangeList } from './address-syntax.ts';
import { filePath } from './setting-schemas.ts';

/** Normalises `*.example.org` and `.example.org` to `example.org`. Returns null if it is not a domain name. */
export const parseExceptionDomain = (text: string): string | null =>
  /^[\d.]+$/.test(text) ? null : canonicalDomain(text.replace(/^\*?\./, ''));

function isProxyUrl(text: string): boolean {
  const url = URL.parse(text);
  return url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`;
}

export const proxySettings = z
  .strictObject({
    url: z
      .string()
      .refine(
        isProxyUrl,
        'an address such as http://proxy.example.org:3128; credentials go in user and passwordFile',
      ),
    user: z
      .string()
      .regex(/^[^:]+$/, 'a user name without a colon')
      .optional(),
    passwordFile: filePath.optional(),
    dnsOverHttps: z.url({ protocol: /^https$/, error: 'an address that begins with https://' }).optional(),
    except: z
      .preprocess(
        splitRangeList,
        z.array(
          z
            .string()
            .refine(
              (text) => isRange(text) || parseExceptionDomain(text) !== null,
              'a domain, an IP address or a range',
            ),
        ),
      )
      .default([]),
  })
  .refine(({ user, passwordFile }) => user !== undefined || passwordFile === undefined, {
    path: ['user'],
    error: 'user and passwordFile are needed together',
  });

export type ProxySettings = z.infer<typeof proxySettings>;
