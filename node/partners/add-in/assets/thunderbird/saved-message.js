/** Thunderbird saves the header with a message, but drops it when it opens that message for editing or quoting. This finds it again. */
globalThis.SealgateSavedMessage = (() => {
  const HEADER_NAME = SealgateAddIn.HEADER.toLowerCase();
  const HEADER_FIELD = new RegExp(`^${HEADER_NAME}:\\s*(.*)`, 'im');
  const HEADER_BYTES_MAX = 256 * 1024;
  const TIMEOUT_MS = 15_000;
  const UNMARKED = { header: null, hasReferences: false };
  /** If the saved message cannot be read, the button may have been on. */
  const UNREADABLE = { header: 'yes', hasReferences: false };
  /** What OpenPGP leaves of an encrypted subject. */
  const HIDDEN_SUBJECT = '...';

  /** Thunderbird lists a message without its "Re:", and folding can change white space. */
  const subjectKey = (subject) => subject.replace(/\s/g, '').replace(/^(?:re(?:\[\d+\])?:)+/i, '');
  /** Without To, Thunderbird lists the Cc addresses twice. */
  function addressesKey(entries) {
    const addresses = entries.map((entry) => SealgateRecipients.parseMailbox(entry).address.toLowerCase());
    return [...new Set(addresses)].sort().join();
  }

  async function listDrafts() {
    const drafts = [];
    for (const folder of await messenger.folders.query({ specialUse: ['drafts'] })) {
      let page = await messenger.messages.query({ folderId: folder.id, includeSubFolders: true });
      drafts.push(...page.messages);
      while (page.id) {
        page = await messenger.messages.continueList(page.id);
        drafts.push(...page.messages);
      }
    }
    return drafts;
  }

  /** Thunderbird does not name an original that was opened from a file, but still displays it. */
  async function findOpenFiles(subject) {
    const ids = [];
    for (const tab of await messenger.tabs.query({ type: 'messageDisplay' })) {
      const message = await messenger.messageDisplay.getDisplayedMessage(tab.id).catch(() => null);
      if (message?.external && subjectKey(subject).endsWith(subjectKey(message.subject)))
        ids.push(message.id);
    }
    return ids;
  }

  /**
   * The IDs of the messages from which the window may have been opened. Thunderbird does not say which draft that is:
   * `relatedMessageId` is then the message that the draft answers or was made from, or an earlier version of it.
   */
  async function findCandidates({ type, relatedMessageId, subject, to, cc }) {
    const related = relatedMessageId ? [relatedMessageId] : await findOpenFiles(subject);
    if (type !== 'draft') return related;
    const drafts = await listDrafts();
    const subjects = [subjectKey(subject), HIDDEN_SUBJECT];
    const addresses = addressesKey([...to, ...cc]);
    const matches = drafts.filter(
      (draft) =>
        subjects.includes(subjectKey(draft.subject)) &&
        addressesKey([...draft.recipients, ...draft.ccList]) === addresses,
    );
    if (matches.length > 0) return matches.map(({ id }) => id);
    return [...related, ...drafts.map(({ id }) => id)];
  }

  /** Of several messages that are forwarded as attachments, `relatedMessageId` names only the first. */
  async function hasMarkedAttachment(tabId) {
    for (const { id, name } of await messenger.compose.listAttachments(tabId)) {
      if (!/\.eml$/i.test(name)) continue;
      const file = await messenger.compose.getAttachmentFile(id);
      const [header] = (await file.slice(0, HEADER_BYTES_MAX).text()).split(/\r?\n\r?\n/, 1);
      if (SealgateAddIn.isButton(SealgateAddIn.normalizeHeader(HEADER_FIELD.exec(header)?.[1]))) return true;
    }
    return false;
  }

  /** Keeps the promises of every candidate. Anything but a draft takes only the button from its original. */
  async function readCandidates(tabId, details) {
    const saved = { ...UNMARKED };
    const recipients = await SealgateRecipients.resolve(details);
    for (const id of await findCandidates(details)) {
      const { headers } = await messenger.messages.getFull(id, { decrypt: false });
      saved.hasReferences ||= 'references' in headers;
      const header = SealgateAddIn.normalizeHeader(headers[HEADER_NAME]?.[0]);
      if (header === null || (details.type !== 'draft' && !SealgateAddIn.isButton(header))) continue;
      saved.header = SealgateAddIn.mergeHeaders(saved.header, header, recipients);
    }
    if (details.type === 'forward' && (await hasMarkedAttachment(tabId).catch(() => false)))
      saved.header = 'yes';
    return saved;
  }

  /**
   * @param {number} tabId A compose window that has just opened.
   * @returns {Promise<{ header: string | null, hasReferences: boolean }>} Rejects only if the window has closed.
   */
  async function read(tabId) {
    const details = await messenger.compose.getComposeDetails(tabId);
    // Few of the messages that one answers or forwards have the header.
    const isCopy = details.type === 'draft' || (details.type === 'new' && details.relatedMessageId);
    const fallback = isCopy ? UNREADABLE : UNMARKED;
    return SealgateAddIn.settleWithin(readCandidates(tabId, details), TIMEOUT_MS, fallback);
  }

  return { read };
})();
