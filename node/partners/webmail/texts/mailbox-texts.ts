/** What the pages of a mailbox say about letters. `{name}` is filled in by the page. */
import type { Language } from '#domain/kernel/language.ts';

interface MailboxTexts {
  readonly inbox: string;
  readonly sent: string;
  /** Of the links to both, for screen readers. */
  readonly lists: string;
  readonly empty: string;
  readonly nothingSent: string;
  /** Beside a letter that was not read yet. */
  readonly isNew: string;
  readonly fileCount: string;
  /** When a letter is deleted. */
  readonly until: string;
  readonly answered: string;
  readonly search: string;
  readonly searchHint: string;
  readonly found: string;
  readonly notFound: string;
  readonly showAll: string;
  readonly newer: string;
  readonly older: string;
  readonly pages: string;
  /** Of the links to the letters before and after this one. */
  readonly neighbours: string;
  readonly newerOne: string;
  readonly olderOne: string;
  readonly select: string;
  readonly deleteSelected: string;
  readonly remove: string;
  readonly removeTitle: string;
  readonly removeManyTitle: string;
  readonly removeText: string;
  readonly keep: string;
  readonly actions: string;
  readonly more: string;
  readonly setNew: string;
  readonly print: string;
  readonly saveMail: string;
  readonly savePdf: string;
  readonly pdfLead: string;
  readonly pdfTooLarge: string;
  readonly files: string;
  /** Opens a picture or a PDF in the browser. */
  readonly look: string;
  readonly save: string;
  readonly saveAll: string;
  /** Of the file with all attachments, without its ending. */
  readonly zipName: string;
  readonly picturesHeld: string;
  readonly showPictures: string;
  /** Names the frame with the text for screen readers. */
  readonly textOfMessage: string;
  readonly cutText: string;
  readonly unreadable: string;
  readonly noLetterTitle: string;
  readonly noLetterText: string;
  readonly damagedTitle: string;
  readonly damagedText: string;
  readonly noSubject: string;
}

export const MAILBOX_TEXTS: Readonly<Record<Language, MailboxTexts>> = {
  en: {
    inbox: 'Messages',
    sent: 'Sent',
    lists: 'Your messages',
    empty:
      'There are no messages yet. If you have just chosen your first password, please load this page again in a moment. When somebody writes to you, you get an e-mail with a link, and the message is here.',
    nothingSent: 'You have not sent anything yet. What you write here is kept in this list.',
    isNew: 'New',
    fileCount: 'Attachments: {count}',
    until: 'Here until {day}',
    answered: 'Answered',
    search: 'Search',
    searchHint: 'Name, subject or attachment',
    found: 'Found: {count}',
    notFound: 'No message has all of these words in its names, its subject or its attachments.',
    showAll: 'Show all messages',
    newer: 'Newer',
    older: 'Older',
    pages: 'Pages',
    neighbours: 'Other messages',
    newerOne: 'Newer message',
    olderOne: 'Older message',
    select: 'Select: {subject}',
    deleteSelected: 'Delete selected messages',
    remove: 'Delete',
    removeTitle: 'Delete this message?',
    removeManyTitle: 'Delete {count} messages?',
    removeText: 'A deleted message cannot be brought back.',
    keep: 'Keep',
    actions: 'What you can do',
    more: 'More',
    setNew: 'Mark as unread',
    print: 'Page for printing',
    saveMail: 'Save the message as a file',
    savePdf: 'Save as PDF with a password',
    pdfLead: 'Choose a password for the PDF. Keep it well: nobody can find it out for you.',
    pdfTooLarge: 'This message is too large for a PDF. Please save it as a file.',
    files: 'Attachments',
    look: 'Open',
    save: 'Save',
    saveAll: 'Save all as ZIP ({size})',
    zipName: 'attachments',
    picturesHeld:
      'This message has pictures that would come from the Internet. Whoever keeps them there can then see when and where you read it.',
    showPictures: 'Show pictures from the Internet',
    textOfMessage: 'Text of the message',
    cutText: 'The text is too long to be shown completely. The whole text is among the attachments.',
    unreadable: 'This message cannot be shown here. You can save it as a file and open it in a mail program.',
    noLetterTitle: 'This message is not here',
    noLetterText: 'It was deleted or taken back by its sender, or its time is over.',
    damagedTitle: 'This message is damaged',
    damagedText: 'It cannot be opened any more. Please ask its sender to send it again.',
    noSubject: '(no subject)',
  },
  de: {
    inbox: 'Nachrichten',
    sent: 'Gesendet',
    lists: 'Ihre Nachrichten',
    empty:
      'Es gibt noch keine Nachrichten. Wenn Sie eben Ihr erstes Passwort gewählt haben, laden Sie diese Seite bitte gleich noch einmal. Wenn Ihnen jemand schreibt, bekommen Sie eine E-Mail mit einem Link, und die Nachricht steht hier.',
    nothingSent: 'Sie haben noch nichts gesendet. Was Sie hier schreiben, bleibt in dieser Liste.',
    isNew: 'Neu',
    fileCount: 'Anhänge: {count}',
    until: 'Hier bis {day}',
    answered: 'Beantwortet',
    search: 'Suchen',
    searchHint: 'Name, Betreff oder Anhang',
    found: 'Gefunden: {count}',
    notFound: 'Keine Nachricht hat alle diese Wörter in Namen, Betreff oder Anhängen.',
    showAll: 'Alle Nachrichten zeigen',
    newer: 'Neuere',
    older: 'Ältere',
    pages: 'Seiten',
    neighbours: 'Andere Nachrichten',
    newerOne: 'Neuere Nachricht',
    olderOne: 'Ältere Nachricht',
    select: 'Auswählen: {subject}',
    deleteSelected: 'Ausgewählte Nachrichten löschen',
    remove: 'Löschen',
    removeTitle: 'Diese Nachricht löschen?',
    removeManyTitle: '{count} Nachrichten löschen?',
    removeText: 'Eine gelöschte Nachricht lässt sich nicht zurückholen.',
    keep: 'Behalten',
    actions: 'Was Sie tun können',
    more: 'Mehr',
    setNew: 'Als ungelesen markieren',
    print: 'Seite zum Drucken',
    saveMail: 'Nachricht als Datei speichern',
    savePdf: 'Als PDF mit Passwort speichern',
    pdfLead:
      'Wählen Sie ein Passwort für das PDF. Bewahren Sie es gut auf: Niemand kann es für Sie herausfinden.',
    pdfTooLarge: 'Diese Nachricht ist zu groß für ein PDF. Bitte speichern Sie sie als Datei.',
    files: 'Anhänge',
    look: 'Öffnen',
    save: 'Speichern',
    saveAll: 'Alle als ZIP speichern ({size})',
    zipName: 'Anhaenge',
    picturesHeld:
      'Diese Nachricht hat Bilder, die aus dem Internet kämen. Wer sie dort anbietet, kann dann sehen, wann und wo Sie sie lesen.',
    showPictures: 'Bilder aus dem Internet zeigen',
    textOfMessage: 'Text der Nachricht',
    cutText: 'Der Text ist zu lang, um ganz gezeigt zu werden. Der ganze Text steht bei den Anhängen.',
    unreadable:
      'Diese Nachricht lässt sich hier nicht zeigen. Sie können sie als Datei speichern und in einem Mailprogramm öffnen.',
    noLetterTitle: 'Diese Nachricht ist nicht da',
    noLetterText: 'Sie wurde gelöscht oder von ihrem Absender zurückgeholt, oder ihre Zeit ist abgelaufen.',
    damagedTitle: 'Diese Nachricht ist beschädigt',
    damagedText:
      'Sie lässt sich nicht mehr öffnen. Bitte lassen Sie sie sich vom Absender noch einmal senden.',
    noSubject: '(kein Betreff)',
  },
  nl: {
    inbox: 'Berichten',
    sent: 'Verzonden',
    lists: 'Uw berichten',
    empty:
      'Er zijn nog geen berichten. Hebt u net uw eerste wachtwoord gekozen, laad deze pagina dan zo meteen opnieuw. Als iemand u schrijft, krijgt u een e-mail met een link en staat het bericht hier.',
    nothingSent: 'U hebt nog niets verzonden. Wat u hier schrijft, blijft in deze lijst staan.',
    isNew: 'Nieuw',
    fileCount: 'Bijlagen: {count}',
    until: 'Hier tot {day}',
    answered: 'Beantwoord',
    search: 'Zoeken',
    searchHint: 'Naam, onderwerp of bijlage',
    found: 'Gevonden: {count}',
    notFound: 'Geen bericht heeft al deze woorden in namen, onderwerp of bijlagen.',
    showAll: 'Alle berichten tonen',
    newer: 'Nieuwer',
    older: 'Ouder',
    pages: 'Pagina’s',
    neighbours: 'Andere berichten',
    newerOne: 'Nieuwer bericht',
    olderOne: 'Ouder bericht',
    select: 'Selecteren: {subject}',
    deleteSelected: 'Geselecteerde berichten verwijderen',
    remove: 'Verwijderen',
    removeTitle: 'Dit bericht verwijderen?',
    removeManyTitle: '{count} berichten verwijderen?',
    removeText: 'Een verwijderd bericht kan niet worden teruggehaald.',
    keep: 'Bewaren',
    actions: 'Wat u kunt doen',
    more: 'Meer',
    setNew: 'Markeren als ongelezen',
    print: 'Pagina om af te drukken',
    saveMail: 'Bericht opslaan als bestand',
    savePdf: 'Opslaan als pdf met wachtwoord',
    pdfLead: 'Kies een wachtwoord voor de pdf. Bewaar het goed: niemand kan het voor u achterhalen.',
    pdfTooLarge: 'Dit bericht is te groot voor een pdf. Sla het op als bestand.',
    files: 'Bijlagen',
    look: 'Openen',
    save: 'Opslaan',
    saveAll: 'Alles opslaan als zip ({size})',
    zipName: 'bijlagen',
    picturesHeld:
      'Dit bericht heeft afbeeldingen die van internet zouden komen. Wie ze daar aanbiedt, kan dan zien wanneer en waar u het leest.',
    showPictures: 'Afbeeldingen van internet tonen',
    textOfMessage: 'Tekst van het bericht',
    cutText: 'De tekst is te lang om helemaal te tonen. De hele tekst staat bij de bijlagen.',
    unreadable:
      'Dit bericht kan hier niet worden getoond. U kunt het opslaan als bestand en openen in een mailprogramma.',
    noLetterTitle: 'Dit bericht is er niet',
    noLetterText: 'Het is verwijderd of door de afzender teruggehaald, of de bewaartijd is voorbij.',
    damagedTitle: 'Dit bericht is beschadigd',
    damagedText: 'Het kan niet meer worden geopend. Vraag de afzender om het opnieuw te sturen.',
    noSubject: '(geen onderwerp)',
  },
  fr: {
    inbox: 'Messages',
    sent: 'Envoyés',
    lists: 'Vos messages',
    empty:
      'Il n’y a pas encore de message. Si vous venez de choisir votre premier mot de passe, rechargez cette page dans un instant. Quand quelqu’un vous écrit, vous recevez un e-mail avec un lien, et le message se trouve ici.',
    nothingSent: 'Vous n’avez encore rien envoyé. Ce que vous écrivez ici reste dans cette liste.',
    isNew: 'Nouveau',
    fileCount: 'Pièces jointes : {count}',
    until: 'Ici jusqu’au {day}',
    answered: 'Répondu',
    search: 'Rechercher',
    searchHint: 'Nom, objet ou pièce jointe',
    found: 'Trouvés : {count}',
    notFound: 'Aucun message ne contient tous ces mots dans les noms, l’objet ou les pièces jointes.',
    showAll: 'Afficher tous les messages',
    newer: 'Plus récents',
    older: 'Plus anciens',
    pages: 'Pages',
    neighbours: 'Autres messages',
    newerOne: 'Message plus récent',
    olderOne: 'Message plus ancien',
    select: 'Sélectionner : {subject}',
    deleteSelected: 'Supprimer les messages sélectionnés',
    remove: 'Supprimer',
    removeTitle: 'Supprimer ce message ?',
    removeManyTitle: 'Supprimer {count} messages ?',
    removeText: 'Un message supprimé ne peut pas être récupéré.',
    keep: 'Conserver',
    actions: 'Ce que vous pouvez faire',
    more: 'Plus',
    setNew: 'Marquer comme non lu',
    print: 'Page à imprimer',
    saveMail: 'Enregistrer le message dans un fichier',
    savePdf: 'Enregistrer en PDF avec mot de passe',
    pdfLead:
      'Choisissez un mot de passe pour le PDF. Conservez-le bien : personne ne peut le retrouver pour vous.',
    pdfTooLarge: 'Ce message est trop volumineux pour un PDF. Enregistrez-le dans un fichier.',
    files: 'Pièces jointes',
    look: 'Ouvrir',
    save: 'Enregistrer',
    saveAll: 'Tout enregistrer en ZIP ({size})',
    zipName: 'pieces-jointes',
    picturesHeld:
      'Ce message contient des images qui viendraient d’Internet. Celui qui les y propose peut alors voir quand et où vous le lisez.',
    showPictures: 'Afficher les images d’Internet',
    textOfMessage: 'Texte du message',
    cutText:
      'Le texte est trop long pour être affiché en entier. Le texte complet se trouve parmi les pièces jointes.',
    unreadable:
      'Ce message ne peut pas être affiché ici. Vous pouvez l’enregistrer dans un fichier et l’ouvrir dans un logiciel de messagerie.',
    noLetterTitle: 'Ce message n’est pas là',
    noLetterText: 'Il a été supprimé ou repris par son expéditeur, ou son délai est passé.',
    damagedTitle: 'Ce message est endommagé',
    damagedText: 'Il ne peut plus être ouvert. Demandez à son expéditeur de l’envoyer de nouveau.',
    noSubject: '(sans objet)',
  },
};
