/**
 * The bar above the message. There is only one, because phones show no more, and so that each statement replaces the last.
 * Classic Outlook loads this file for events, so the core's syntax restrictions apply.
 *
 * @typedef {{ type: string, message: string, icon?: string, persistent?: boolean }} Bar
 */
// biome-ignore lint/correctness/noUnusedVariables: the global that this script defines
var SealgateOutlookNotification = (() => {
  const KEY = 'sealgate';
  /** Outlook throws on a longer text. */
  const MESSAGE_CHARS_MAX = 150;

  function truncate(text, maxChars) {
    if (text.length <= maxChars) return text;
    return `${text.slice(0, maxChars - 1).replace(/[\ud800-\udbff]$/, '')}\u2026`;
  }

  /** @returns {Bar} Outlook throws if an error has an icon or `persistent`. */
  const error = (message) => ({ type: 'errorMessage', message });
  /** @returns {Bar} Icons are resources of the manifest. A persistent bar could outlast the draft's header. */
  const information = (message) => ({
    type: 'informationalMessage',
    message,
    icon: 'Logo.16',
    persistent: false,
  });

  const withResult = (view, wanted) =>
    view.recipients.filter(({ result }) => result === wanted).map(({ address }) => address);

  function previewSummary(view, translate) {
    const total = view.recipients.length - withResult(view, 'internal').length;
    if (total === 0) return null;
    const count = view.recipients.filter(({ isLocked }) => isLocked).length;
    const sentences = [translate('outlook.summary', { count, total })];
    for (const result of ['unencrypted', 'undecided']) {
      const list = withResult(view, result).join(', ');
      if (list) sentences.push(translate(`outlook.${result}`, { list }));
    }
    return information(sentences.join(' '));
  }

  function explainUnmetRequest({ phase, from, hasButton }, translate) {
    if (phase === 'other-account') return translate('phase.other-account', { address: from });
    if (phase === 'invitation') return translate('phase.invitation');
    if (phase === 'unreachable' && !hasButton) return translate('outlook.unreachable');
    return translate('outlook.notSet');
  }

  function describeRecipientProblem(view, translate) {
    const addresses = withResult(view, 'bounce');
    if (addresses.length > 0) return SealgateAddIn.describeWarning({ kind: 'bounce', addresses }, translate);
    const [question] = view.questions || [];
    return question && SealgateAddIn.describeQuestion(question, translate);
  }

  /**
   * @param {View} view
   * @param {boolean} isRequested The sender's last click on Encrypt was meant to turn it on.
   * @param {Translate} translate
   * @returns {Bar | null}
   */
  function describe(view, isRequested, translate) {
    if (view.phase === 'header-failed') return error(translate('phase.header-failed'));
    if (isRequested && !view.encrypt) return error(explainUnmetRequest(view, translate));
    if (view.encrypt && !view.hasButton) {
      if (view.phase === 'checking') return information(translate('phase.checking'));
      return error(
        SealgateAddIn.describeWarning({ kind: 'other-account', addresses: [view.from] }, translate)
      );
    }
    const problem = describeRecipientProblem(view, translate);
    if (problem && view.encrypt) return error(`${translate('outlook.isOn')} ${problem}`);
    if (problem) return error(problem);
    if (view.encrypt) {
      const message = `${translate('outlook.isOn')} ${translate('outlook.guarantee')}`;
      return Object.assign(information(message), { icon: 'Lock.16' });
    }
    if (view.phase === 'ready') return previewSummary(view, translate);
    if (view.hasEarlierLocks) return information(translate('earlierLocks'));
    return null;
  }

  /** Rejects if the bar may still be there. */
  function remove(adapter) {
    return adapter
      .callNotifications('getAllAsync')
      .then((bars) => bars.some(({ key }) => key === KEY) && adapter.callNotifications('removeAsync', KEY));
  }

  /**
   * Never rejects. If Outlook refuses the new bar, the previous one is removed.
   *
   * @param {Bar | null} bar
   */
  function show(adapter, bar) {
    const removeAnyway = () => adapter.callNotifications('removeAsync', KEY).catch(() => {});
    if (!bar) return removeAnyway();
    const details = Object.assign({}, bar, { message: truncate(bar.message, MESSAGE_CHARS_MAX) });
    return adapter.callNotifications('replaceAsync', KEY, details).catch(removeAnyway);
  }

  return { describe, error, information, remove, show, truncate };
})();
