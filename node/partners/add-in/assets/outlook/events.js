/**
 * The functions that manifest.xml names. Classic Outlook loads only one script, so the gateway serves this file with the
 * texts, the core and the scripts that it needs in front. The core's syntax restrictions apply.
 */
(() => {
  const notification = SealgateOutlookNotification;
  /** After five seconds, Outlook tells the sender that the add-in is slow. */
  const DEADLINE_MS = 4500;
  /** The button has no such limit. It may need two calls to the gateway before it can set the header. */
  const BUTTON_DEADLINE_MS = 30 * 1000;
  const RESTORATION_DEADLINE_MS = 3500;
  const PROMPT_CHARS_MAX = 500;

  const domain = (address) => address.slice(address.lastIndexOf('@') + 1).toLowerCase();

  function openDraft() {
    const translate = SealgateAddIn.translator(SealgateTexts, Office.context.displayLanguage);
    const adapter = SealgateOutlookAdapter.create({ isPane: false });
    return { translate, adapter, session: SealgateOutlookSession.create(adapter, translate) };
  }

  /** Resolves when `work` is done, has failed, or is late. After that, it can no longer change the message. */
  function runWithin(timeoutMs, work) {
    let timer;
    let draft;
    return new Promise((resolve) => {
      timer = setTimeout(resolve, timeoutMs);
      draft = openDraft();
      work(draft).then(resolve, resolve);
    })
      .catch(() => {})
      .then(() => {
        clearTimeout(timer);
        if (draft) draft.adapter.close();
      });
  }

  function toggleEncryption({ adapter, session, translate }) {
    if (!SealgateOutlookAdapter.canSetHeaders()) {
      return notification.show(adapter, notification.error(translate('outlook.unsupported')));
    }
    const confirmOff = (view) => {
      if (notification.describe(view, false, translate)) return null;
      const message = `${translate('outlook.isOff')} ${translate('encryptOff')}`;
      return notification.show(adapter, notification.information(message));
    };
    // A sender whose draft had lost its header saw no bar, and so means to turn encryption on.
    return Promise.all([session.peek(), session.restoration])
      .then(([{ encrypt }, outcome]) => session.setEncrypt(!encrypt || outcome === 'restored'))
      .then((view) => {
        if (view.phase === 'header-failed') return null;
        return adapter.isEncryptionRequested().then((isRequested) => {
          if (!isRequested) return session.refresh().then(confirmOff);
          return view.encrypt && session.refresh();
        });
      });
  }

  /** The bar is corrected before the gateway is called, because the response may miss the deadline. */
  function updatePreview({ adapter, session }) {
    return session.isInUse().then((isInUse) => {
      if (!isInUse) return notification.show(adapter, null);
      return session.peek().then(() => session.refresh());
    });
  }

  /** If the sender clicked Encrypt, there is a reason to ask until Outlook has confirmed the header. */
  function checkRequest({ adapter, session, translate }, reasons) {
    const unconfirmed = translate('phase.header-failed');
    const confirm = (header) => {
      reasons.splice(reasons.indexOf(unconfirmed), 1);
      if (!SealgateAddIn.isButton(header)) reasons.unshift(translate('outlook.notSet'));
    };
    return SealgateAddIn.settleWithin(session.restoration, RESTORATION_DEADLINE_MS, 'unchanged').then(
      (outcome) =>
        adapter
          .isEncryptionRequested()
          .catch(() => false)
          .then((isRequested) => {
            if (isRequested || outcome === 'failed') reasons.unshift(unconfirmed);
            return isRequested && adapter.readHeader().then(confirm, () => {});
          })
    );
  }

  /** A reopened draft has forgotten what the gateway said. An outage is no reason to doubt the mailbox's own domain. */
  function isOwnDomainUnconfirmed(view) {
    const ownDomain = domain(Office.context.mailbox.userProfile.emailAddress);
    return view.phase === 'checking' && !view.hasButton && domain(view.from) === ownDomain;
  }

  /** Adds to `reasons` as it goes, so that the deadline loses none that are known. */
  function collectReasons(draft, reasons) {
    const { session, translate } = draft;
    const add = (warning) => reasons.push(SealgateAddIn.describeWarning(warning, translate));
    const isAboutAccount = ({ kind }) => kind === 'other-account';
    const request = checkRequest(draft, reasons);
    const check = session.checkSend().then((warnings) => {
      if (warnings.length === 0) return null;
      warnings.filter((warning) => !isAboutAccount(warning)).forEach(add);
      // Outlook does not report "Send Anyway", so that cannot confirm anything.
      if (warnings.some(({ question }) => question)) reasons.push(translate('outlook.answerInPane'));
      return session.peek().then((view) => {
        if (!isOwnDomainUnconfirmed(view)) warnings.filter(isAboutAccount).forEach(add);
      });
    });
    return Promise.all([request, check]);
  }

  Office.actions.associate('toggleEncryption', (event) => {
    runWithin(BUTTON_DEADLINE_MS, toggleEncryption).then(() => event.completed());
  });

  Office.actions.associate('onAddressesChanged', (event) => {
    runWithin(DEADLINE_MS, updatePreview).then(() => event.completed());
  });

  Office.actions.associate('onSend', (event) => {
    const reasons = [];
    runWithin(DEADLINE_MS, (draft) => collectReasons(draft, reasons)).then(() => {
      if (reasons.length === 0) return event.completed({ allowEvent: true });
      const errorMessage = notification.truncate(reasons.join('\n\n'), PROMPT_CHARS_MAX);
      return event.completed({ allowEvent: false, errorMessage });
    });
  });

  // In a browser, Office.js calls no handler until the page has asked for this.
  Office.onReady();
})();
