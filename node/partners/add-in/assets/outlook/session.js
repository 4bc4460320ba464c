/**
 * The core's Session for the message that is open in Outlook, extended to keep the bar above the message up to date.
 * Classic Outlook loads this file for events, so the core's syntax restrictions apply.
 */
// biome-ignore lint/correctness/noUnusedVariables: the global that this script defines
var SealgateOutlookSession = (() => {
  const notification = SealgateOutlookNotification;
  /** @type {View} */
  const UNREADABLE = {
    phase: 'header-failed',
    from: '',
    hasButton: false,
    encrypt: false,
    isSignedIn: false,
    hasEarlierLocks: false,
    recipients: [],
    questions: [],
  };

  /** @param {Translate} translate */
  function create(adapter, translate) {
    const core = SealgateAddIn.createSession(adapter);
    /** Everything that reads the header waits for this. */
    const restoration = adapter.restoreHeader();

    /** Another runtime may have switched the button since the view was made. */
    function withCurrentButton(view) {
      return adapter.readHeader().then((header) => {
        if (SealgateAddIn.isButton(header) === view.encrypt) return view;
        return core.peek();
      });
    }

    /** Shows the view in the bar, and resolves with it. Never rejects. */
    function report(pendingView) {
      const currentView = pendingView.catch(() => UNREADABLE).then(withCurrentButton);
      return currentView
        .then((view) => adapter.isEncryptionRequested().then((isRequested) => ({ view, isRequested })))
        .catch(() => ({ view: UNREADABLE, isRequested: false }))
        .then(({ view, isRequested }) => {
          const bar = notification.describe(view, isRequested, translate);
          return notification.show(adapter, bar).then(() => view);
        });
    }

    /** The header is set only for a sender whose domain the gateway has confirmed. */
    function turnOn() {
      const confirmDomain = () => core.refresh({ force: true }).catch(core.peek);
      return adapter
        .setEncryptionRequested(true)
        .then(core.peek)
        .then((view) => {
          if (view.hasButton) return view;
          return confirmDomain();
        })
        .then((view) => {
          if (view.hasButton) return core.setEncrypt(true);
          return view;
        });
    }

    /** The bar goes first: it must never promise encryption for a message without the header. */
    function turnOff() {
      return notification
        .remove(adapter)
        .then(() => adapter.setEncryptionRequested(false))
        .then(() => core.setEncrypt(false));
    }

    function setEncrypt(isOn) {
      if (isOn) return report(restoration.then(turnOn));
      return report(restoration.then(turnOff));
    }

    /** Whether the sender has signed in, or has used the button on this message. */
    function isInUse() {
      const pendingView = core.peek().catch(() => UNREADABLE);
      return Promise.all([pendingView, adapter.readHeader(), adapter.isEncryptionRequested()]).then(
        ([view, header, isRequested]) => view.isSignedIn || header !== null || isRequested
      );
    }

    return Object.assign({}, core, {
      peek: () => report(restoration.then(core.peek)),
      refresh: (options) => report(restoration.then(() => core.refresh(options))),
      checkSend: () => restoration.then(core.checkSend),
      setEncrypt,
      isInUse: () => restoration.then(isInUse),
      restoration,
    });
  }

  return { create };
})();
