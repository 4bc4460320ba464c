/**
 * Recognises a sender's request about an earlier message: a reply to a notice that starts with one of these phrases, optionally after a
 * greeting or a "please". Pure.
 */

const GAP = `[\\s"'“”„‘’«»,.:!–-]*`;
const GREETING =
  'hi|hello|hallo|hoi|bonjour|sorry|oops|urgent|dringend|good (?:morning|afternoon)|guten (?:morgen|tag)';
const POLITE_OPENING = `(?:can|could|would) you|i (?:want|need|would like) to|i['’]d like to|pouvez-vous|kunt u|können sie`;
/** In German and Dutch the object comes before the verb. */
const OBJECT = '(?:(?:diese|die|meine|dit|het|deze|de|mijn) )?(?:nachricht|bericht|(?:e-?)?mail)';
const PLEASE = `please|pls|kindly|bitte|graag|alstublieft|svp|veuillez|merci de|s['’]il vous pla[iî]t`;
const TAKE_BACK_PHRASE = String.raw`take\s+(?:(?:it|this|that|(?:this|that|the|my)\s+(?:message|e-?mail))\s+)?back`;
const RECALL_VERB = `${TAKE_BACK_PHRASE}|recall|zurück ?(?:holen|rufen)|terughalen|intrekken|reprendre|rappeler`;
const WITHDRAW = `withdraw|revoke|(?:den )?zugriff (?:bitte )?(?:entziehen|sperren)|(?:de )?toegang (?:intrekken|blokkeren)|(?:retirer|révoquer) l['’]accès`;
/** As in `expire in 7 days`. Without a unit, the number must end its line. */
const EXPIRE = String.raw`(?:expires?|expirer|expiry|ablauf|vervalt|vervallen)[\s:=]*(?:(?:in|after|nach|na|over|dans|après) )?(?<days>[1-9]\d{0,3})(?:\s*(?:d|days?|tage?n?|dag(?:en)?|jours?)|(?=[ \t]*(?:[.!]?\s*$|[.!]?[ \t]*[\r\n])))`;
const ANY_REQUEST = new RegExp(
  String.raw`^${GAP}(?:(?:${GREETING}|${POLITE_OPENING}|${PLEASE})${GAP}){0,4}(?:(?<withdraw>${WITHDRAW})|${EXPIRE}|(?:${OBJECT} (?:(?:${PLEASE}) )?(?!recall))?(?:${RECALL_VERB}))(?![\p{L}\p{N}])`,
  'iu',
);

export type RequestedChange =
  { readonly action: 'recall' | 'withdraw' } | { readonly action: 'expire'; readonly days: number };

/** Matches all languages, since the reply may not be in the language of the notice. */
export function parseRequestedChange(text: string): RequestedChange | null {
  const match = ANY_REQUEST.exec(text.normalize('NFC'));
  if (!match) return null;
  const { withdraw, days } = match.groups ?? {};
  if (days !== undefined) return { action: 'expire', days: Number(days) };
  return { action: withdraw === undefined ? 'recall' : 'withdraw' };
}

/** The HTML entities that the phrases above can contain. */
const ENTITIES = new Map(
  Object.entries({
    nbsp: ' ',
    quot: '"',
    apos: "'",
    rsquo: '’',
    uuml: 'ü',
    ouml: 'ö',
    eacute: 'é',
    egrave: 'è',
    icirc: 'î',
  }),
);

export const stripMarkup = (html: string): string =>
  html
    .replace(/<(style|script|head|title)\b[\s\S]*?<\/\1\s*>/gi, ' ')
    .replace(/<(?:br|\/p|\/div)\b[^>]*>/gi, '\n')
    .replace(/<[^>]*>/g, ' ')
    .replace(/&(?:#(\d{1,4}|x[\da-f]{1,4})|(\w+));/gi, (entity, code?: string, name = '') =>
      code ? String.fromCharCode(Number(`0${code}`)) : (ENTITIES.get(name.toLowerCase()) ?? entity),
    );
