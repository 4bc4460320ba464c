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
const VALUE_OFFSET = 8;
/** Defaults that programs declare whatever the text is in. */
const DEFAULT_CODE_PAGES = [WESTERN_CODE_PAGE, 1200, 20127, 28591, 65001];
const PRIMARY_LANGUAGE_MASK = 0x3_ff;

interface WindowsCodePage {
  readonly codePage: number;
  /** The locales or primary languages for which Outlook uses it. */
  readonly languages: readonly number[];
  /** The Internet code pages for which Outlook uses it. */
  readonly related: readonly number[];
}

const WINDOWS_CODE_PAGES: readonly WindowsCodePage[] = [
  { codePage: 874, languages: [0x1e], related: [] },
  { codePage: 932, languages: [0x11], related: [20932, 50220, 50221, 50222, 51932] },
  { codePage: 936, languages: [0x08_04, 0x10_04], related: [52936, 54936] },
  { codePage: 949, languages: [0x12], related: [50225, 51949] },
  { codePage: 950, languages: [0x04_04, 0x0c_04, 0x14_04], related: [] },
  {
    codePage: 1251,
    languages: [0x02, 0x19, 0x22, 0x23, 0x2f, 0x3f, 0x0c_1a, 0x1c_1a, 0x28_1a],
    related: [20866, 21866, 28595],
  },
  { codePage: 1250, languages: [0x05, 0x0e, 0x15, 0x18, 0x1a, 0x1b, 0x1c, 0x24], related: [28592] },
  { codePage: 1253, languages: [0x08], related: [28597] },
  { codePage: 1254, languages: [0x1f], related: [28599] },
  { codePage: 1255, languages: [0x0d], related: [28598, 38598] },
  { codePage: 1256, languages: [0x01, 0x20, 0x29], related: [28596] },
  { codePage: 1257, languages: [0x25, 0x26, 0x27], related: [28594, 28603] },
  { codePage: 1258, languages: [0x2a], related: [] },
];

/** Recipients and attachments use the code pages of their message, which are `inherited`. */
export function readCodePages(storage: Storage, inherited: CodePages): CodePages {
  const numbers = readNumericProperties(storage);
  const locale = numbers.get(LOCALE) ?? 0;
  const internet = numbers.get(INTERNET_CODE_PAGE) ?? 0;
  const byInternet = codePageForInternet(internet);
  const inferred = locale ? codePageForLocale(locale) : byInternet;
  const strings = numbers.get(MESSAGE_CODE_PAGE) || inferred || inherited.strings;
  return { strings, body: byInternet ?? strings, html: internet || strings };
}

/** The first 32 bits of each property's value, by tag. */
function readNumericProperties(storage: Storage): Map<number, number> {
  const stream = readOleStream(storage, '__properties_version1.0');
  const numbers = new Map<number, number>();
  // [MS-OXMSG] §2.4.1: the header has 8, 24 or 32 bytes.
  for (let offset = stream.length % ENTRY_BYTES; offset + ENTRY_BYTES <= stream.length; offset += ENTRY_BYTES)
    numbers.set(stream.readUInt32LE(offset), stream.readUInt32LE(offset + VALUE_OFFSET));
  return numbers;
}

function codePageForLocale(locale: number): number {
  const match = WINDOWS_CODE_PAGES.find(
    ({ languages }) => languages.includes(locale) || languages.includes(locale & PRIMARY_LANGUAGE_MASK),
  );
  return match?.codePage ?? WESTERN_CODE_PAGE;
}

const codePageForInternet = (internet: number): number | undefined =>
  WINDOWS_CODE_PAGES.find(({ codePage, related }) => codePage === internet || related.includes(internet))
    ?.codePage;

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
