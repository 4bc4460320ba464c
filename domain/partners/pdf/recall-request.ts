/**
 * Recognises a recall request: a reply to the delivery notice that starts with one of these phrases, optionally after a
 * greeting or a "please". Pure.
 */

const GAP = `[\\s"'“”„‘’«»,.:!–-]*`;
const GREETING =
  'hi|hello|hallo|hoi|bonjour|sorry|oops|urgent|dringend|good (?:morning|afternoon)|guten (?:morgen|tag)';
const REQUEST = `(?:can|could|would) you|i (?:want|need|would like) to|i['’]d like to|pouvez-vous|kunt u|können sie`;
/** In German and Dutch the object comes before the verb. */
const OBJECT = '(?:(?:diese|die|meine|dit|het|deze|de|mijn) )?(?:nachricht|bericht|(?:e-?)?mail)';
const PLEASE = `please|pls|kindly|bitte|graag|alstublieft|svp|veuillez|merci de|s['’]il vous pla[iî]t`;
const TAKE_BACK = String.raw`take\s+(?:(?:it|this|that|(?:this|that|the|my)\s+(?:message|e-?mail))\s+)?back`;
const VERB = `${TAKE_BACK}|recall|zurück ?(?:holen|rufen)|terughalen|intrekken|reprendre|rappeler`;
const RECALL_REQUEST = new RegExp(
  String.raw`^${GAP}(?:(?:${GREETING}|${REQUEST}|${PLEASE})${GAP}){0,4}(?:${OBJECT} (?:(?:${PLEASE}) )?(?!recall))?(?:${VERB})(?![\p{L}\p{N}])`,
  'iu',
);

/** Matches all languages, since the reply may not be in the language of the notice. */
export function isRecallRequest(text: string, isHtml: boolean): boolean {
  const plainText = isHtml
    ? text
        .replace(/<(style|script|head|title)\b[\s\S]*?<\/\1\s*>/gi, ' ')
        .replace(/<[^>]*>/g, ' ')
        .replace(/&nbsp;/gi, ' ')
        .replace(/&uuml;/gi, 'ü')
    : text;
  return RECALL_REQUEST.test(plainText.normalize('NFC'));
}
