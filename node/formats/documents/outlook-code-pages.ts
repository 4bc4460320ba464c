/** Determines the code pages of an Outlook message that was not saved as Unicode. */
import { isUtf8 } from 'node:buffer';
import { decodeCodePage, isCharsetGuessed, WESTERN_CODE_PAGE } from '#domain/formats/tnef/code-page.ts';
import { readOleStream, type Storage } from './compound-file.ts';
import { decodePlainText, isMisdecoded } from './plain-text.ts';
import type { ReaderContext } from './reader-context.ts';

/** Undefined where the message does not say. */
export interface CodePages {
  readonly strings?: number | undefined;
  readonly body?: number | undefined;
  readonly html?: number | undefined;
}

const MESSAGE_CODE_PAGE = 0x3f_fd_00_03;
const INTERNET_CODE_PAGE = 0x3f_de_00_03;
const LOCALE = 0x3f_f1_00_03;
const ENTRY_BYTES = 16;
/** Defaults that programs declare whatever the text is in. */
const DEFAULT_CODE_PAGES = [WESTERN_CODE_PAGE, 1200, 20127, 28591, 65001];
/** Windows code pages, with the primary languages and the Internet code pages for which Outlook uses them. */
const WINDOWS_CODE_PAGES: readonly (readonly [number, readonly number[], readonly number[]])[] = [
  [874, [0x1e], []],
  [932, [0x11], [20932, 50220, 50221, 50222, 51932]],
  [936, [0x08_04, 0x10_04], [52936, 54936]],
  [949, [0x12], [50225, 51949]],
  [950, [0x04_04, 0x0c_04, 0x14_04], []],
  [1251, [0x02, 0x19, 0x22, 0x23, 0x2f, 0x3f, 0x0c_1a, 0x1c_1a, 0x28_1a], [20866, 21866, 28595]],
  [1250, [0x05, 0x0e, 0x15, 0x18, 0x1a, 0x1b, 0x1c, 0x24], [28592]],
  [1253, [0x08], [28597]],
  [1254, [0x1f], [28599]],
  [1255, [0x0d], [28598, 38598]],
  [1256, [0x01, 0x20, 0x29], [28596]],
  [1257, [0x25, 0x26, 0x27], [28594, 28603]],
  [1258, [0x2a], []],
];

/** Recipients and attachments use the code pages of their message, which are `inherited`. */
export function readCodePages(storage: Storage, inherited: CodePages): CodePages {
  const stream = readOleStream(storage, '__properties_version1.0');
  const numbers = new Map<number, number>();
  // [MS-OXMSG] §2.4.1: the header has 8, 24 or 32 bytes.
  for (let offset = stream.length % ENTRY_BYTES; offset + ENTRY_BYTES <= stream.length; offset += ENTRY_BYTES)
    numbers.set(stream.readUInt32LE(offset), stream.readUInt32LE(offset + 8));
  const locale = numbers.get(LOCALE) ?? 0;
  const internet = numbers.get(INTERNET_CODE_PAGE) ?? 0;
  const [byLocale] =
    WINDOWS_CODE_PAGES.find(
      ([, languages]) => languages.includes(locale) || languages.includes(locale & 0x3_ff),
    ) ?? [];
  const [byInternet] =
    WINDOWS_CODE_PAGES.find(([codePage, , related]) => codePage === internet || related.includes(internet)) ??
    [];
  const strings =
    numbers.get(MESSAGE_CODE_PAGE) ||
    (locale ? (byLocale ?? WESTERN_CODE_PAGE) : byInternet) ||
    inherited.strings;
  return { strings, body: byInternet ?? strings, html: internet || strings };
}

/** Reports text whose code page is unknown or evidently wrong. */
export function decodeOutlookString(
  bytes: Buffer,
  { codePage, isHtml }: { readonly codePage: number | undefined; readonly isHtml: boolean },
  context: ReaderContext,
): string {
  const isDeclared = codePage !== undefined && !DEFAULT_CODE_PAGES.includes(codePage);
  // A few Chinese, Japanese or Korean characters may also be valid as two-byte sequences of UTF-8.
  const isUnicode = isUtf8(bytes) && bytes.some((byte) => byte === 0xc3 || byte >= 0xd0);
  const useCodePage = isDeclared && !isUnicode;
  const text = useCodePage ? decodeCodePage(codePage, bytes) : decodePlainText(bytes, { isMarkup: isHtml });
  if (!context.filesOnly && ((useCodePage && isCharsetGuessed(codePage, bytes)) || isMisdecoded(bytes, text)))
    context.reportUnreadable('unsupported');
  return text;
}
