/**
 * Texts that a partner reads around an encrypted PDF: the carrier mail, and the invitation to choose a password.
 * They name the sender's address and nothing of the content.
 */
import type { Language } from '#domain/kernel/language.ts';

interface CarrierTexts {
  /** Around the copy of an answer that the partner wrote in the portal. */
  readonly copySubject: (sender: string) => string;
  readonly copyText: (sender: string) => string;
  readonly subject: (sender: string) => string;
  readonly text: (sender: string) => string;
  /** By what it is for. */
  readonly button: Readonly<Record<'answer' | 'letter' | 'none', string>>;
  readonly fileName: string;
}

export const CARRIER_TEXTS: Record<Language, CarrierTexts> = {
  en: {
    copySubject: (sender) => `Copy of your answer to ${sender}`,
    copyText: (sender) =>
      `This is the copy of the answer that you have sent to ${sender}. You need not do anything.\n\nThe copy is the attached PDF file. It opens with the same password as the messages from this sender.`,
    subject: (sender) => `Encrypted message from ${sender}`,
    text: (sender) =>
      `${sender} has sent you an encrypted message. It is in the attached PDF file, with all its attachments.\n\n` +
      'You need a password to open the file. The sender tells it to you, for example by telephone. It is the same ' +
      'for all messages from this sender.\n\n' +
      'Enter the password exactly as you got it. Enter digits without spaces; capital letters and hyphens matter. ' +
      'If the sender gives you a new password, older messages still open with the old one.',
    button: {
      answer:
        'To answer, press “Reply securely” on the last page of the PDF file. If you simply reply to this mail, your answer is not encrypted.',
      letter:
        'On the last page of the PDF file you can also open the message in your browser, for example to see its attachments on a telephone. If you simply reply to this mail, your answer is not encrypted.',
      none: 'If you simply reply to this mail, your answer is not encrypted.',
    },
    fileName: 'message.pdf',
  },
  de: {
    copySubject: (sender) => `Kopie Ihrer Antwort an ${sender}`,
    copyText: (sender) =>
      `Das ist die Kopie der Antwort, die Sie an ${sender} gesendet haben. Sie müssen nichts tun.\n\nDie Kopie ist die angehängte PDF-Datei. Sie öffnet sich mit demselben Passwort wie die Nachrichten dieses Absenders.`,
    subject: (sender) => `Verschlüsselte Nachricht von ${sender}`,
    text: (sender) =>
      `${sender} hat Ihnen eine verschlüsselte Nachricht geschickt. Sie steht in der angehängten PDF-Datei, mit allen Anhängen.\n\n` +
      'Zum Öffnen der Datei brauchen Sie ein Passwort. Der Absender sagt es Ihnen, zum Beispiel am Telefon. Es ist ' +
      'für alle Nachrichten dieses Absenders dasselbe.\n\n' +
      'Geben Sie das Passwort genau so ein, wie Sie es bekommen haben. Ziffern ohne Leerzeichen; Großbuchstaben und Bindestriche zählen. ' +
      'Gibt Ihnen der Absender ein neues Passwort, öffnen sich ältere Nachrichten weiter mit dem alten.',
    button: {
      answer:
        'Zum Antworten drücken Sie den Knopf „Sicher antworten“ auf der letzten Seite der PDF-Datei. Wenn Sie einfach auf diese Mail antworten, ist Ihre Antwort nicht verschlüsselt.',
      letter:
        'Auf der letzten Seite der PDF-Datei können Sie die Nachricht auch im Browser öffnen, zum Beispiel um die Anhänge auf dem Telefon zu sehen. Wenn Sie einfach auf diese Mail antworten, ist Ihre Antwort nicht verschlüsselt.',
      none: 'Wenn Sie einfach auf diese Mail antworten, ist Ihre Antwort nicht verschlüsselt.',
    },
    fileName: 'nachricht.pdf',
  },
  nl: {
    copySubject: (sender) => `Kopie van uw antwoord aan ${sender}`,
    copyText: (sender) =>
      `Dit is de kopie van het antwoord dat u aan ${sender} hebt gestuurd. U hoeft niets te doen.\n\nDe kopie is het bijgevoegde PDF-bestand. Het opent met hetzelfde wachtwoord als de berichten van deze afzender.`,
    subject: (sender) => `Versleuteld bericht van ${sender}`,
    text: (sender) =>
      `${sender} heeft u een versleuteld bericht gestuurd. Het staat in het bijgevoegde PDF-bestand, met alle bijlagen.\n\n` +
      'Om het bestand te openen hebt u een wachtwoord nodig. De afzender geeft het u door, bijvoorbeeld per telefoon. ' +
      'Het is voor alle berichten van deze afzender hetzelfde.\n\n' +
      'Voer het wachtwoord precies zo in als u het hebt gekregen. Cijfers zonder spaties; hoofdletters en streepjes tellen. ' +
      'Geeft de afzender u een nieuw wachtwoord, dan gaan oudere berichten nog met het oude open.',
    button: {
      answer:
        'Om te antwoorden gebruikt u de knop ‘Veilig antwoorden’ op de laatste bladzijde van het PDF-bestand. Als u gewoon op deze mail antwoordt, is uw antwoord niet versleuteld.',
      letter:
        'Op de laatste bladzijde van het PDF-bestand kunt u het bericht ook in uw browser openen, bijvoorbeeld om de bijlagen op een telefoon te zien. Als u gewoon op deze mail antwoordt, is uw antwoord niet versleuteld.',
      none: 'Als u gewoon op deze mail antwoordt, is uw antwoord niet versleuteld.',
    },
    fileName: 'bericht.pdf',
  },
  fr: {
    copySubject: (sender) => `Copie de votre réponse à ${sender}`,
    copyText: (sender) =>
      `Ceci est la copie de la réponse que vous avez envoyée à ${sender}. Vous n’avez rien à faire.\n\nLa copie est le fichier PDF joint. Il s’ouvre avec le même mot de passe que les messages de cet expéditeur.`,
    subject: (sender) => `Message chiffré de ${sender}`,
    text: (sender) =>
      `${sender} vous a envoyé un message chiffré. Il se trouve dans le fichier PDF joint, avec toutes ses pièces jointes.\n\n` +
      'Il faut un mot de passe pour ouvrir le fichier. L’expéditeur vous le donne, par exemple par téléphone. Il est le ' +
      'même pour tous les messages de cet expéditeur.\n\n' +
      'Saisissez le mot de passe exactement comme vous l’avez reçu. Chiffres sans espaces ; majuscules et tirets comptent. ' +
      'Si l’expéditeur vous donne un nouveau mot de passe, les anciens messages s’ouvrent toujours avec l’ancien.',
    button: {
      answer:
        'Pour répondre, utilisez le bouton « Répondre en sécurité » à la dernière page du fichier PDF. Si vous répondez simplement à cet e-mail, votre réponse n’est pas chiffrée.',
      letter:
        'À la dernière page du fichier PDF, vous pouvez aussi ouvrir le message dans votre navigateur, par exemple pour voir les pièces jointes sur un téléphone. Si vous répondez simplement à cet e-mail, votre réponse n’est pas chiffrée.',
      none: 'Si vous répondez simplement à cet e-mail, votre réponse n’est pas chiffrée.',
    },
    fileName: 'message.pdf',
  },
};

interface InvitationTexts {
  readonly subject: (sender: string) => string;
  readonly reminder: (sender: string) => string;
  /** `until` is a day, in words. */
  readonly text: (sender: string, link: string, until: string) => string;
}

export const INVITATION_TEXTS: Record<Language, InvitationTexts> = {
  en: {
    subject: (sender) => `${sender} wants to send you an encrypted message`,
    reminder: (sender) => `Reminder: an encrypted message from ${sender} is waiting for you`,
    text: (sender, link, until) =>
      `${sender} has written an encrypted message to you. It is kept until you have chosen a password; then you get it ` +
      `as an encrypted PDF file.\n\nChoose your password here:\n${link}\n\n` +
      `After ${until} the message goes back to the sender. If you do not know the sender, you need not do anything.`,
  },
  de: {
    subject: (sender) => `${sender} möchte Ihnen eine verschlüsselte Nachricht senden`,
    reminder: (sender) => `Erinnerung: Eine verschlüsselte Nachricht von ${sender} wartet auf Sie`,
    text: (sender, link, until) =>
      `${sender} hat Ihnen eine verschlüsselte Nachricht geschrieben. Sie wird aufbewahrt, bis Sie ein Passwort gewählt ` +
      `haben; dann bekommen Sie sie als verschlüsselte PDF-Datei.\n\nWählen Sie hier Ihr Passwort:\n${link}\n\n` +
      `Nach dem ${until} geht die Nachricht an den Absender zurück. Wenn Sie den Absender nicht kennen, müssen Sie nichts tun.`,
  },
  nl: {
    subject: (sender) => `${sender} wil u een versleuteld bericht sturen`,
    reminder: (sender) => `Herinnering: een versleuteld bericht van ${sender} wacht op u`,
    text: (sender, link, until) =>
      `${sender} heeft u een versleuteld bericht geschreven. Het wordt bewaard tot u een wachtwoord hebt gekozen; dan ` +
      `krijgt u het als versleuteld PDF-bestand.\n\nKies hier uw wachtwoord:\n${link}\n\n` +
      `Na ${until} gaat het bericht terug naar de afzender. Als u de afzender niet kent, hoeft u niets te doen.`,
  },
  fr: {
    subject: (sender) => `${sender} souhaite vous envoyer un message chiffré`,
    reminder: (sender) => `Rappel : un message chiffré de ${sender} vous attend`,
    text: (sender, link, until) =>
      `${sender} vous a écrit un message chiffré. Il est conservé jusqu’à ce que vous ayez choisi un mot de passe ; vous ` +
      `le recevrez alors sous forme de fichier PDF chiffré.\n\nChoisissez votre mot de passe ici :\n${link}\n\n` +
      `Après le ${until}, le message retournera à l’expéditeur. Si vous ne connaissez pas l’expéditeur, vous n’avez rien à faire.`,
  },
};
