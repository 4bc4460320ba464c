# For every-change.test.ts: PDF mail, webmail and notices.
pdf-pair/a@x.example/b@y.example:
  - PdfPasswordSet:
      {
        sender: a@x.example,
        recipient: b@y.example,
        origin: made,
        secret: { ciphertext: SECRET },
        expiresAt: null,
        spoolId: s,
      }
  - PdfPasswordHandedOver: { password: 1 }
  - PdfLanguageSet: { language: de }
  - PdfPasswordVoided: { by: operator }
  - PdfPasswordsErased: {}
pdf-invitation/a@x.example/b@y.example:
  - PdfPartnerInvited:
      &invited {
        sender: a@x.example,
        recipient: b@y.example,
        spoolId: s,
        invitedBy: a@x.example,
        expiresAt: 9,
      }
  - PdfInvitationExpired: {}
  - PdfPartnerInvited: *invited
  - PdfInvitationAccepted: {}
pdf-access/a@x.example/b@y.example:
  - PdfLoginAttempted: {}
  - PdfAccountUnlocked: {}
  - PdfLoginSucceeded: {}
pdf/policy:
  - PdfPolicySet: { policy: { bits: 100 } }
pdf-template/x.example:
  - PdfTemplateSet: { domain: x.example, template: { logo: { type: image/png, base64: AAAA } } }
  - PdfTemplateSet: { domain: x.example, template: { logo: { type: image/png, base64: BBBB } } }
  - PdfTemplateRemoved: {}
webmail-account/b@y.example:
  - WebmailAccountOpened:
      {
        address: b@y.example,
        name: ab,
        publicKey: cd,
        lock: { box: SECRET },
        spoolId: s,
        sender: a@x.example,
        invitedUntil: null,
      }
  - WebmailPasswordHandedOver: { password: 1 }
  - WebmailPasswordChosen: {}
  - WebmailPasswordReset: { lock: { box: SECRET }, spoolId: s, sender: "", by: operator }
  - WebmailLanguageSet: { language: de }
  - WebmailSecondStepRemoved: {}
  - WebmailAccountClosed: { by: operator }
  - WebmailAccountReopened: {}
  - WebmailAccountSuperseded: {}
  - WebmailAccountRecovered: {}
  - WebmailAccountErased: { publicKey: ef }
policy/sms:
  - SmsSettingsSet: { settings: { perDay: 50 }, secret: SECRET1 }
  - SmsSettingsSet: { settings: { perDay: 50 }, secret: SECRET2 }
phone-number/p@y.example:
  - PhoneNumberSet: { secret: { nonce: one, ciphertext: SECRET }, country: "41", givenBy: null }
  - PhoneNumberSet: { secret: { nonce: two, ciphertext: SECRET }, country: "41", givenBy: null }
  - PhoneNumberRemoved: {}
contact/settings:
  - ContactSettingsSet: { settings: { uploadLinks: true } }
upload-link/ab:
  - UploadLinkCreated: { owner: a@x.example, issuedTo: b@y.example, expiresAt: 9 }
  - UploadLinkRevoked: {}
  - UploadLinkErased: {}
webmail-server/dmz:
  - WebmailServerAdded:
      { server: { host: h, port: 1, fingerprint: ef, certificate: PEM, secret: SECRET, key: SECRET } }
  - WebmailServerRemoved: {}
webmail/policy:
  - WebmailPolicySet: { policy: { keepDays: 45 } }
notice-template/x.example:
  - NoticeTemplateSet: { domain: x.example, template: { en: { alert: { subject: Look } } } }
  - NoticeTemplateRemoved: {}
