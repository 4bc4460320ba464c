/** What the pages of webmail say about writing. `{name}` is filled in by the page. */
import type { Language } from '#domain/kernel/language.ts';

interface WritingTexts {
  readonly write: string;
  readonly answer: string;
  readonly answerAll: string;
  readonly forward: string;
  readonly to: string;
  readonly copyTo: string;
  readonly morePeople: string;
  readonly nobody: string;
  readonly quoted: string;
  readonly enclosed: string;
  readonly ended: string;
  readonly otherAccountTitle: string;
  readonly otherAccountText: string;
  /** Sent without a script after the session had ended. */
  readonly textBack: string;
  readonly letterGone: string;
  readonly deliveredTitle: string;
  readonly deliveredText: string;
  /** In the list of sent messages. */
  readonly onItsWay: string;
  readonly waitingTitle: string;
  readonly waitingText: string;
  readonly drafts: string;
  readonly noDrafts: string;
  readonly keepDraft: string;
  readonly draftKept: string;
  readonly draftApart: string;
  readonly draftNote: string;
  readonly removeDraft: string;
}

export const WRITING_TEXTS: Readonly<Record<Language, WritingTexts>> = {
  en: {
    write: 'Write',
    answer: 'Answer',
    answerAll: 'Answer all',
    forward: 'Forward',
    to: 'To',
    copyTo: 'Copy to',
    morePeople: 'More people',
    nobody: 'Nobody has written to you yet. You can write to people who have sent you a message.',
    quoted: 'This is sent below your text',
    enclosed: 'These files go along',
    ended:
      'You were signed out. Sign in again in another window, then come back and send it here. Your text and files are still in this window.',
    otherAccountTitle: 'Your message was not sent',
    otherAccountText: 'Somebody else has signed in since in this browser. Sign in again to send it.',
    textBack:
      'You were signed out before you sent this. Your text is still here, but no files. Sign in again in another window. Then come back and save the text as a draft: there you can add files and send it.',
    letterGone: 'The message that you want to forward is no longer here.',
    deliveredTitle: 'Your message was sent',
    deliveredText: 'It goes to {people}. You also find it in your sent messages.',
    onItsWay: 'on its way',
    waitingTitle: 'Your message is on its way',
    waitingText:
      'It is kept safely here and goes to {people} by itself. You need not do anything, and you can close this page.',
    drafts: 'Drafts',
    noDrafts: 'There are no drafts.',
    keepDraft: 'Save as draft',
    draftKept: 'Saved as draft, without files',
    draftApart:
      'This draft was changed, sent or deleted in another window. Nothing is lost: what you write here is now a draft of its own.',
    draftNote: 'A draft has your text, but no files.',
    removeDraft: 'Delete',
  },
  de: {
    write: 'Schreiben',
    answer: 'Antworten',
    answerAll: 'Allen antworten',
    forward: 'Weiterleiten',
    to: 'An',
    copyTo: 'Kopie an',
    morePeople: 'Weitere Personen',
    nobody:
      'Es hat Ihnen noch niemand geschrieben. Sie können Personen schreiben, die Ihnen eine Nachricht geschickt haben.',
    quoted: 'Das steht unter Ihrem Text',
    enclosed: 'Diese Dateien gehen mit',
    ended:
      'Sie wurden abgemeldet. Melden Sie sich in einem anderen Fenster wieder an und senden Sie dann hier noch einmal. Text und Dateien sind noch in diesem Fenster.',
    otherAccountTitle: 'Ihre Nachricht wurde nicht gesendet',
    otherAccountText:
      'In diesem Browser hat sich inzwischen jemand anderes angemeldet. Melden Sie sich wieder an, um sie zu senden.',
    textBack:
      'Sie wurden abgemeldet, bevor Sie dies gesendet haben. Ihr Text ist noch da, Dateien nicht. Melden Sie sich in einem anderen Fenster wieder an. Kommen Sie dann zurück und speichern Sie den Text als Entwurf: Dort können Sie Dateien anhängen und ihn senden.',
    letterGone: 'Die Nachricht, die Sie weiterleiten möchten, ist nicht mehr da.',
    deliveredTitle: 'Ihre Nachricht wurde gesendet',
    deliveredText: 'Sie geht an {people}. Sie steht auch bei Ihren gesendeten Nachrichten.',
    onItsWay: 'unterwegs',
    waitingTitle: 'Ihre Nachricht ist unterwegs',
    waitingText:
      'Sie ist hier sicher aufbewahrt und geht von selbst an {people}. Sie müssen nichts tun und können diese Seite schließen.',
    drafts: 'Entwürfe',
    noDrafts: 'Es gibt keine Entwürfe.',
    keepDraft: 'Als Entwurf speichern',
    draftKept: 'Als Entwurf gespeichert, ohne Dateien',
    draftApart:
      'Dieser Entwurf wurde in einem anderen Fenster geändert, gesendet oder gelöscht. Nichts ist verloren: Was Sie hier schreiben, ist jetzt ein eigener Entwurf.',
    draftNote: 'Ein Entwurf enthält Ihren Text, aber keine Dateien.',
    removeDraft: 'Löschen',
  },
  nl: {
    write: 'Schrijven',
    answer: 'Beantwoorden',
    answerAll: 'Allen beantwoorden',
    forward: 'Doorsturen',
    to: 'Aan',
    copyTo: 'Kopie aan',
    morePeople: 'Meer personen',
    nobody:
      'Er heeft nog niemand aan u geschreven. U kunt schrijven aan personen die u een bericht hebben gestuurd.',
    quoted: 'Dit staat onder uw tekst',
    enclosed: 'Deze bestanden gaan mee',
    ended:
      'U bent afgemeld. Meld u in een ander venster opnieuw aan en verstuur het daarna hier nog een keer. Uw tekst en bestanden staan nog in dit venster.',
    otherAccountTitle: 'Uw bericht is niet verzonden',
    otherAccountText:
      'In deze browser heeft zich intussen iemand anders aangemeld. Meld u opnieuw aan om het te versturen.',
    textBack:
      'U was afgemeld voordat u dit verstuurde. Uw tekst is er nog, bestanden niet. Meld u in een ander venster weer aan. Kom dan terug en bewaar de tekst als concept: daar kunt u bestanden toevoegen en de tekst versturen.',
    letterGone: 'Het bericht dat u wilt doorsturen, is er niet meer.',
    deliveredTitle: 'Uw bericht is verzonden',
    deliveredText: 'Het gaat naar {people}. U vindt het ook bij uw verzonden berichten.',
    onItsWay: 'onderweg',
    waitingTitle: 'Uw bericht is onderweg',
    waitingText:
      'Het wordt hier veilig bewaard en gaat vanzelf naar {people}. U hoeft niets te doen en kunt deze pagina sluiten.',
    drafts: 'Concepten',
    noDrafts: 'Er zijn geen concepten.',
    keepDraft: 'Als concept bewaren',
    draftKept: 'Als concept bewaard, zonder bestanden',
    draftApart:
      'Dit concept is in een ander venster gewijzigd, verzonden of verwijderd. Er is niets verloren: wat u hier schrijft, is nu een apart concept.',
    draftNote: 'Een concept bevat uw tekst, maar geen bestanden.',
    removeDraft: 'Verwijderen',
  },
  fr: {
    write: 'Écrire',
    answer: 'Répondre',
    answerAll: 'Répondre à tous',
    forward: 'Transférer',
    to: 'À',
    copyTo: 'Copie à',
    morePeople: 'Autres personnes',
    nobody:
      'Personne ne vous a encore écrit. Vous pouvez écrire aux personnes qui vous ont envoyé un message.',
    quoted: 'Ceci est envoyé sous votre texte',
    enclosed: 'Ces fichiers sont joints',
    ended:
      'Vous avez été déconnecté. Reconnectez-vous dans une autre fenêtre, puis envoyez à nouveau depuis celle-ci. Votre texte et vos fichiers y sont toujours.',
    otherAccountTitle: 'Votre message n’a pas été envoyé',
    otherAccountText:
      'Une autre personne s’est connectée entre-temps dans ce navigateur. Reconnectez-vous pour l’envoyer.',
    textBack:
      'Vous avez été déconnecté avant l’envoi. Votre texte est toujours là, mais pas les fichiers. Reconnectez-vous dans une autre fenêtre. Revenez ensuite ici et enregistrez le texte comme brouillon : vous pourrez y ajouter des fichiers et l’envoyer.',
    letterGone: 'Le message que vous voulez transférer n’est plus là.',
    deliveredTitle: 'Votre message est envoyé',
    deliveredText: 'Il va à {people}. Il est aussi dans vos messages envoyés.',
    onItsWay: 'en route',
    waitingTitle: 'Votre message est en route',
    waitingText:
      'Il est conservé ici en sécurité et partira de lui-même vers {people}. Vous n’avez rien à faire et pouvez fermer cette page.',
    drafts: 'Brouillons',
    noDrafts: 'Il n’y a pas de brouillon.',
    keepDraft: 'Enregistrer comme brouillon',
    draftKept: 'Enregistré comme brouillon, sans fichiers',
    draftApart:
      'Ce brouillon a été modifié, envoyé ou supprimé dans une autre fenêtre. Rien n’est perdu : ce que vous écrivez ici est maintenant un brouillon à part.',
    draftNote: 'Un brouillon contient votre texte, mais pas de fichiers.',
    removeDraft: 'Supprimer',
  },
};
