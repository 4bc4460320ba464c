/** How a sender takes a letter back: by an answer to the notice that told how it left, which begins with these words,
 * perhaps after a greeting or a "please". Pure. */
import type { Language } from '#domain/kernel/language.ts';

/** Stands in the notice in place of its last sentence, which asks for no answer. */
export const TAKE_BACK_TEXTS: Readonly<Record<Language, string>> = {
  en: 'As long as nobody has read the message in the mailbox, you can take it back: answer this e-mail, and begin your answer with the words “take back”. Nobody reads other answers.',
  de: 'Solange niemand die Nachricht im Postfach gelesen hat, können Sie sie zurückholen: Antworten Sie auf diese E-Mail und beginnen Sie Ihre Antwort mit dem Wort „zurückholen“. Andere Antworten liest niemand.',
  nl: 'Zolang niemand het bericht in de mailbox heeft gelezen, kunt u het terughalen: antwoord op deze e-mail en begin uw antwoord met het woord ‘terughalen’. Andere antwoorden leest niemand.',
  fr: 'Tant que personne n’a lu le message dans la boîte aux lettres, vous pouvez le reprendre : répondez à cet e-mail en commençant par le mot « reprendre ». Personne ne lit les autres réponses.',
};

const GAP = `[\\s"'“”„‘’«»,.:!–-]*`;
const GREETING =
  'hi|hello|hallo|hoi|bonjour|sorry|oops|urgent|dringend|good (?:morning|afternoon)|guten (?:morgen|tag)';
const REQUEST = `(?:can|could|would) you|i (?:want|need|would like) to|i['’]d like to|pouvez-vous|kunt u|können sie`;
/** In German and Dutch the object comes before the verb. */
const OBJECT = '(?:(?:diese|die|meine|dit|het|deze|de|mijn) )?(?:nachricht|bericht|(?:e-?)?mail)';
const PLEASE = `please|pls|kindly|bitte|graag|alstublieft|svp|veuillez|merci de|s['’]il vous pla[iî]t`;
const TAKE_BACK = String.raw`take\s+(?:(?:it|this|that|(?:this|that|the|my)\s+(?:message|e-?mail))\s+)?back`;
const VERB = `${TAKE_BACK}|recall|zurück ?(?:holen|rufen)|terughalen|intrekken|reprendre|rappeler`;
const WORDS = new RegExp(
  String.raw`^${GAP}(?:(?:${GREETING}|${REQUEST}|${PLEASE})${GAP}){0,4}(?:${OBJECT} (?:(?:${PLEASE}) )?(?!recall))?(?:${VERB})(?![\p{L}\p{N}])`,
  'iu',
);

/** In any of the languages: the notice may be in another one than the answer. */
export function asksToTakeBack(text: string, isHtml: boolean): boolean {
  const shown = isHtml
    ? text
        .replace(/<(style|script|head|title)\b[\s\S]*?<\/\1\s*>/gi, ' ')
        .replace(/<[^>]*>/g, ' ')
        .replace(/&nbsp;/gi, ' ')
        .replace(/&uuml;/gi, 'ü')
    : text;
  return WORDS.test(shown.normalize('NFC'));
}
