/** The core's Adapter (see core/session.js) for one compose window. */
globalThis.SealgateCompose = (() => {
  const HEADER_NAME = SealgateAddIn.HEADER.toLowerCase();

  const isOurs = ({ name }) => name.toLowerCase() === HEADER_NAME;
  const headerValue = (details) => details.customHeaders.find(isOurs)?.value ?? null;

  /** @type {Store} */
  const profile = {
    get: async (key) => (await messenger.storage.local.get(key))[key],
    set: (key, value) =>
      value === null ? messenger.storage.local.remove(key) : messenger.storage.local.set({ [key]: value }),
  };

  /** Thunderbird replaces all custom headers at once, and marks the draft as changed, which only the button should. */
  function setHeader(tabId, details, value, isUserChange) {
    const customHeaders = details.customHeaders.filter((header) => !isOurs(header));
    if (value !== null) customHeaders.push({ name: SealgateAddIn.HEADER, value });
    const changes = { customHeaders };
    if (!isUserChange && !details.isModified) changes.isModified = false;
    return messenger.compose.setComposeDetails(tabId, changes);
  }

  /** The header fields of the draft, template or other message from which the window was opened. */
  async function readSavedHeaders({ type, relatedMessageId }) {
    if (!relatedMessageId || !['draft', 'new'].includes(type)) return {};
    return (await messenger.messages.getFull(relatedMessageId, { decrypt: false })).headers;
  }

  /**
   * Thunderbird saves the header, but drops it when it opens the saved message. A draft gets it back. A template or a
   * message that is edited as new keeps only the button. Replies and forwards are left to the gateway.
   */
  async function restoreHeader(tabId, savedHeaders) {
    const saved = savedHeaders[HEADER_NAME]?.[0]?.trim();
    if (!saved) return;
    const details = await messenger.compose.getComposeDetails(tabId);
    if (details.type !== 'draft' && !SealgateAddIn.isButton(saved)) return;
    if (headerValue(details) === null) await setHeader(tabId, details, saved, false);
  }

  /**
   * @param {number} tabId
   * @returns {Adapter & { restored: Promise<void>, forgetLists: () => void }}
   */
  function createAdapter(tabId) {
    let hasReferences = false;
    const restored = messenger.compose
      .getComposeDetails(tabId)
      .then(readSavedHeaders)
      .then((savedHeaders) => {
        hasReferences = 'references' in savedHeaders;
        return restoreHeader(tabId, savedHeaders);
      })
      .catch(console.error);
    const state = new Map();
    let pendingDetails = null;
    let recipients = null;

    /** Reading the details serialises the body, so simultaneous calls share one result. */
    function readDetails() {
      pendingDetails ??= restored
        .then(() => messenger.compose.getComposeDetails(tabId))
        .finally(() => {
          pendingDetails = null;
        });
      return pendingDetails;
    }

    async function readDraft() {
      const details = await readDetails();
      const entries = JSON.stringify([details.to, details.cc, details.bcc]);
      let current = recipients;
      if (current?.entries !== entries) {
        current = { entries, resolved: await SealgateRecipients.resolve(details) };
        recipients = current;
      }
      return {
        ...current.resolved,
        from: SealgateRecipients.parseMailbox(details.from ?? '').address,
        subject: details.subject,
        reply: hasReferences || ['reply', 'forward'].includes(details.type),
        newsgroups: details.newsgroups,
        isEndToEnd: details.selectedEncryptionTechnology?.encryptBody === true,
      };
    }

    async function writeHeader(value) {
      const details = await readDetails();
      const isUserChange = SealgateAddIn.isButton(value) !== SealgateAddIn.isButton(headerValue(details));
      await setHeader(tabId, details, value, isUserChange);
      // A read that began before the change must not be taken for one after it.
      await pendingDetails;
    }

    return {
      readDraft,
      readHeader: async () => headerValue(await readDetails()),
      writeHeader,
      profile,
      draftState: { get: async (key) => state.get(key), set: async (key, value) => state.set(key, value) },
      restored,
      forgetLists() {
        recipients = null;
      },
    };
  }

  return { createAdapter };
})();
