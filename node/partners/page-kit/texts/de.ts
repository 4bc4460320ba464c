import type { PortalTexts } from './texts.ts';

export const DE: PortalTexts = {
  language: 'Deutsch',
  chooseLanguage: 'Sprache',
  signInTitle: 'Sicher antworten',
  signInLead: 'Geben Sie das Passwort ein, mit dem Sie das PDF geöffnet haben.',
  signInChosen:
    'Sie haben am {date} ein neues Passwort gewählt. Geben Sie dieses ein, nicht das, mit dem sich dieses PDF öffnet.',
  signInHint:
    'Hat Ihnen der Absender das Passwort gesagt, spielen Großbuchstaben, Leerzeichen und Bindestriche hier keine Rolle.',
  password: 'Passwort',
  open: 'Weiter',
  codeTitle: 'Code eingeben',
  codeLead:
    'Sie bekommen eine Mail mit einem Code aus acht Ziffern, in das Postfach, in das das PDF kam. Der Code gilt zehn Minuten.',
  code: 'Code',
  codeWrong: 'Das ist nicht der Code. Bitte prüfen Sie ihn und versuchen Sie es noch einmal.',
  codeExpiredTitle: 'Dieser Code gilt nicht mehr',
  codeExpiredText: 'Drücken Sie den Knopf im PDF noch einmal. Dann bekommen Sie einen neuen Code.',
  wrong: 'Das ist nicht das Passwort. Bitte prüfen Sie es und versuchen Sie es noch einmal.',
  locked: 'Es gab zu viele falsche Passwörter. Bitte versuchen Sie es in {time} noch einmal.',
  unknownTitle: 'Dieser Link funktioniert nicht',
  unknownText:
    'Vielleicht wurde er unterwegs abgeschnitten. Bitte öffnen Sie das PDF noch einmal und drücken Sie den Knopf darin.',
  expiredTitle: 'Dieser Link ist abgelaufen',
  expiredText:
    'Mit diesem Link können Sie nicht mehr antworten. Bitten Sie den Absender, Ihnen noch einmal zu schreiben.',
  unavailableTitle: 'Im Augenblick nicht erreichbar',
  unavailableText:
    'Diese Seite funktioniert gerade nicht. Bitte versuchen Sie es in einigen Minuten noch einmal. Verloren geht nichts.',
  endedTitle: 'Sie wurden abgemeldet',
  endedText:
    'Sie haben hier eine Weile nichts getan. Drücken Sie den Knopf im PDF und melden Sie sich wieder an. Ihr Text steht noch in dem Fenster, in dem Sie ihn geschrieben haben, und Sie können ihn dort senden.',
  replyTitle: 'Ihre Antwort',
  replyTo: 'An',
  subject: 'Betreff',
  sentOn: 'Sie antworten auf die Nachricht vom',
  message: 'Nachricht',
  files: 'Anhänge',
  filesLimit: 'Bis zu {count} Dateien, zusammen {size}.',
  removeFile: '{name} entfernen',
  send: 'Senden',
  sending: 'Wird gesendet: {percent} %',
  sendFailed: 'Das Senden ist nicht gelungen. Ihre Antwort ist noch da.',
  again: 'Noch einmal',
  kept: 'Was Sie schreiben, bleibt in diesem Browserfenster, bis es gesendet ist.',
  yourText: 'Das haben Sie geschrieben. Kopieren Sie es, bevor Sie diese Seite schließen.',
  empty: 'Bitte schreiben Sie etwas oder fügen Sie eine Datei hinzu.',
  noRecipient: 'Bitte wählen Sie, wer es bekommt.',
  tooLarge: 'Diese Dateien sind zu groß. Zusammen dürfen es {size} sein.',
  textTooLong:
    'Ihr Text ist zu lang: Bis zu {characters} Zeichen können gesendet werden. Kürzen Sie ihn oder fügen Sie ihn als Datei hinzu.',
  tooMany: 'Das sind zu viele Dateien. Bis zu {count} sind möglich.',
  cutOff: 'Es ist nicht alles angekommen. Bitte senden Sie Ihre Antwort noch einmal.',
  formTooOld: 'Diese Seite war zu lange offen. Bitte senden Sie Ihre Antwort noch einmal.',
  otherLetterTitle: 'Ihre Antwort wurde nicht gesendet',
  otherLetterText:
    'Dieses Formular gehört zu einer anderen Nachricht. Öffnen Sie das PDF der anderen Nachricht und drücken Sie den Knopf darin.',
  sentTitle: 'Ihre Antwort ist unterwegs',
  sentText:
    '{sender} erhält sie geschützt. Sie bekommen eine Kopie an {recipient}: ein PDF, das sich mit demselben Passwort öffnet.',
  another: 'Noch eine Antwort schreiben',
  signOut: 'Abmelden',
  signedOutTitle: 'Sie sind abgemeldet',
  signedOutText: 'Sie können dieses Fenster schließen.',
  earlierTitle: 'Frühere Antworten',
  earlierNone: 'Es gibt noch keine.',
  earlierRow: '{date}: {count} Anhänge, {size}',
  changeTitle: 'Passwort ändern',
  changeLead:
    'Neue PDFs öffnen Sie mit dem neuen Passwort. Die PDFs, die Sie schon haben, öffnen sich weiter mit dem alten.',
  newPassword: 'Neues Passwort',
  repeatPassword: 'Neues Passwort, noch einmal',
  passwordRule: 'Mindestens {count} Zeichen. Mehrere Wörter merkt man sich leicht.',
  change: 'Ändern',
  changedTitle: 'Das Passwort ist geändert',
  changedText: 'Neue PDFs öffnen Sie mit dem neuen Passwort. Der Absender erfährt es nicht.',
  elsewhereTitle: 'Das Passwort wurde nicht geändert',
  elsewhereText:
    'Sie haben sich mit dem Passwort einer älteren Nachricht angemeldet. Um das Passwort zu ändern, drücken Sie den Knopf im neuesten PDF.',
  inviteTitle: 'Wählen Sie ein Passwort',
  inviteLead:
    '{sender} hat eine verschlüsselte Nachricht für Sie. Sie kommt als PDF, das sich mit dem Passwort öffnet, das Sie hier wählen.',
  choose: 'Wählen',
  registeredTitle: 'Vielen Dank',
  registeredText:
    'Die Nachricht ist auf dem Weg in Ihr Postfach. Öffnen Sie das PDF mit dem eben gewählten Passwort.',
  usedTitle: 'Es wurde schon ein Passwort gewählt',
  usedText:
    'Dieser Link funktioniert nur einmal. Wenn nicht Sie das Passwort gewählt haben, sagen Sie es bitte dem Absender am Telefon.',
  differ: 'Die beiden Passwörter sind nicht gleich.',
  tooShort: 'Das Passwort ist zu kurz.',
  tooLong: 'Das Passwort ist zu lang.',
  oddCharacter:
    'Ein Zeichen des Passworts lässt sich nicht auf jedem Gerät eingeben. Bitte nehmen Sie ein anderes.',
  tooSimple: 'Das Passwort ist zu leicht zu erraten.',
  namesPerson: 'Das Passwort darf keinen Namen aus den Mailadressen enthalten.',
  problem: 'Bitte prüfen',
  back: 'Zurück',
  seconds: '{count} Sekunden',
  minutes: '{count} Minuten',
  hours: '{count} Stunden',
};
