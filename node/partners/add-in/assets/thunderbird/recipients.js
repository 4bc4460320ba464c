/** Turns the entries of Thunderbird's address fields into the addresses that it will send to. */
globalThis.SealgateRecipients = (() => {
  const FIELDS = ['to', 'cc', 'bcc'];

  const unquote = (text) => (/^".*"$/s.test(text) ? text.slice(1, -1).replace(/\\(.)/gs, '$1') : text);
  const listKey = (name, address) => JSON.stringify([name.toLowerCase(), unquote(address).toLowerCase()]);

  /**
   * @param {string} entry One mailbox, such as `"Doe, Jane" <jane@example.org>`.
   * @returns {{ name: string, address: string }}
   */
  function parseMailbox(entry) {
    const start = entry.lastIndexOf('<');
    if (start === -1 || !entry.endsWith('>')) return { name: '', address: entry.trim() };
    return { name: unquote(entry.slice(0, start).trim()), address: entry.slice(start + 1, -1) };
  }

  /** A list appears as `name <description>`, or as `name <name>`. Its description can look like an address. */
  async function readListIds() {
    const books = (await messenger.addressBooks.list()).filter((book) => !book.remote);
    const lists = (await Promise.all(books.map((book) => messenger.mailingLists.list(book.id)))).flat();
    const ids = new Map();
    for (const { id, name, description } of lists) {
      const key = listKey(name, description || name);
      if (!ids.has(key)) ids.set(key, id);
    }
    return ids;
  }

  /**
   * @param {{ to: string[], cc: string[], bcc: string[] }} fields
   * @returns {Promise<{ to: string[], cc: string[], bcc: string[], unresolved: string[] }>}
   */
  async function resolve(fields) {
    const listIds = await readListIds();
    const resolved = { to: [], cc: [], bcc: [], unresolved: [] };
    for (const field of FIELDS) {
      const expanded = new Set();
      const mailboxes = fields[field].map(parseMailbox);
      // Members are appended during the loop, because a list can contain lists.
      for (const { name, address } of mailboxes) {
        const listId = listIds.get(listKey(name, address));
        if (listId === undefined) {
          if (/^.+@[^\s@]+$/.test(address)) resolved[field].push(address);
          else if (name || address) resolved.unresolved.push(name || address);
        } else if (!expanded.has(listId)) {
          expanded.add(listId);
          for (const { properties } of await messenger.mailingLists.listMembers(listId))
            mailboxes.push({ name: properties.DisplayName ?? '', address: properties.PrimaryEmail ?? '' });
        }
      }
    }
    return resolved;
  }

  /**
   * The entries after an edit (see core/session.js). A list is replaced by its members only if the edit changes one of them.
   *
   * @param {{ to: string[], cc: string[], bcc: string[] }} fields
   */
  async function applyEdit(fields, edit) {
    const edited = { to: [], cc: [], bcc: [] };
    for (const field of FIELDS) {
      for (const entry of fields[field]) {
        const { to: addresses } = await resolve({ to: [entry], cc: [], bcc: [] });
        const before = addresses.map((address) => ({ field, address }));
        const after = before.map(edit);
        if (after.every((recipient, index) => recipient === before[index])) edited[field].push(entry);
        else
          for (const { field: target, address } of after)
            edited[target].push(address === parseMailbox(entry).address ? entry : address);
      }
    }
    return edited;
  }

  return { parseMailbox, resolve, applyEdit };
})();
