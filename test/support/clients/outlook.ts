/**
 * A stand-in for Outlook and the part of Office.js that the add-in uses. It follows Microsoft's reference, including the
 * limits on which Office.js throws. Outlook itself cannot run in the tests.
 */

export interface OutlookRecipient {
  readonly emailAddress: string;
  readonly displayName?: string;
  readonly recipientType?: 'user' | 'externalUser' | 'distributionList' | 'other';
}

export interface OutlookBar {
  readonly type: string;
  readonly message: string;
  readonly icon?: string;
  readonly persistent?: boolean;
}

export interface OutlookDraft {
  from: string;
  to: OutlookRecipient[];
  cc: OutlookRecipient[];
  bcc: OutlookRecipient[];
  subject: string;
  composeType?: 'reply' | 'forward';
  itemClass?: string;
  headers: Record<string, string>;
  sessionData: Record<string, string>;
  customProperties: Record<string, string>;
  bars: Record<string, OutlookBar>;
}

/** What all runtimes of the add-in share. Plain JSON. */
export interface Outlook {
  address: string;
  language: string;
  hostName: string;
  /** The highest supported Mailbox requirement set is 1.x. */
  mailboxMinor: number;
  background: string;
  roamingSettings: Record<string, unknown>;
  draft: OutlookDraft;
  /** Calls such as `internetHeaders.setAsync` that fail, and those that never complete. */
  failing: string[];
  hanging: string[];
}

export function outlookDraft(from: string, ...to: string[]): OutlookDraft {
  const recipients = to.map((emailAddress) => ({ emailAddress }));
  return {
    from,
    to: recipients,
    cc: [],
    bcc: [],
    subject: '',
    headers: {},
    sessionData: {},
    customProperties: {},
    bars: {},
  };
}

export function outlookWith(draft: OutlookDraft): Outlook {
  return {
    address: draft.from,
    language: 'en-US',
    hostName: 'Outlook',
    mailboxMinor: 14,
    background: '#FFFFFF',
    roamingSettings: {},
    draft,
    failing: [],
    hanging: [],
  };
}

/**
 * The `Office` object of one runtime, and the handlers registered with it. `beforeCall` can delay a call. The function
 * refers to nothing outside itself, so that its source also runs in a browser.
 */
export function officeRuntime(outlook: Outlook, beforeCall?: (name: string) => Promise<void> | undefined) {
  const handlers: Record<string, (event: unknown) => void> = {};
  const settings = { ...outlook.roamingSettings };
  let pendingReads = 0;

  /** `validate` runs at once and may throw; `perform` reports through the callback. */
  function method<Arguments extends unknown[]>(
    name: string,
    perform: (...parameters: Arguments) => unknown,
    validate?: (...parameters: Arguments) => void,
  ) {
    const isLimited = /^(to|cc|bcc|subject)\./.test(name);
    async function complete(parameters: Arguments): Promise<object> {
      const isExcess = isLimited && ++pendingReads > 3;
      await beforeCall?.(name);
      if (outlook.hanging.includes(name)) await new Promise(() => {});
      if (isLimited) pendingReads -= 1;
      try {
        if (isExcess || outlook.failing.includes(name)) throw new Error(`${name} failed`);
        return { status: 'succeeded', value: perform(...parameters) };
      } catch (error) {
        return { status: 'failed', error };
      }
    }
    return (...all: unknown[]) => {
      const parameters = all.slice(0, -1) as Arguments;
      validate?.(...parameters);
      void complete(parameters).then(all.at(-1) as (result: object) => void);
    };
  }

  function validateHeaders(headers: Record<string, string>): void {
    for (const [name, value] of Object.entries(headers)) {
      if (name.length + value.length > 998) throw new RangeError(name);
    }
  }

  function validateBar(key: string, bar: OutlookBar): void {
    if (key.length > 32 || bar.message.length > 150) throw new RangeError('notification');
    const isInformation = bar.type === 'informationalMessage';
    if (isInformation !== 'icon' in bar || isInformation !== 'persistent' in bar)
      throw new TypeError(bar.type);
  }

  const requireMailbox = (minor: number) => (): void => {
    if (outlook.mailboxMinor < minor && outlook.hostName === 'Outlook') throw new Error('FeatureNotEnabled');
  };

  const field = (name: 'to' | 'cc' | 'bcc' | 'subject') => ({
    getAsync: method(`${name}.getAsync`, () => outlook.draft[name]),
  });

  const recipientField = (name: 'to' | 'cc' | 'bcc') => ({
    ...field(name),
    setAsync: method(`${name}.setAsync`, (recipients: OutlookRecipient[]) => {
      outlook.draft[name] = recipients;
    }),
    addAsync: method(`${name}.addAsync`, (recipients: OutlookRecipient[]) => {
      outlook.draft[name].push(...recipients);
    }),
  });

  // As in Office.js, a call applies to the draft that is open when it arrives.
  const item = {
    from: { getAsync: method('from.getAsync', () => ({ emailAddress: outlook.draft.from })) },
    to: recipientField('to'),
    cc: recipientField('cc'),
    bcc: recipientField('bcc'),
    subject: field('subject'),
    getComposeTypeAsync: method(
      'getComposeTypeAsync',
      () => ({ composeType: outlook.draft.composeType ?? 'newMail' }),
      requireMailbox(10),
    ),
    getItemClassAsync: method(
      'getItemClassAsync',
      () => outlook.draft.itemClass ?? 'IPM.Note',
      requireMailbox(14),
    ),
    loadCustomPropertiesAsync: method('loadCustomPropertiesAsync', () => {
      const properties = { ...outlook.draft.customProperties };
      return {
        get: (name: string) => properties[name],
        set: (name: string, value: string) => {
          properties[name] = value;
        },
        saveAsync: method('customProperties.saveAsync', () => {
          if (JSON.stringify(properties).length > 2500) throw new RangeError('custom properties');
          outlook.draft.customProperties = { ...properties };
        }),
      };
    }),
    internetHeaders: {
      getAsync: method('internetHeaders.getAsync', (names: string[]) =>
        Object.fromEntries(Object.entries(outlook.draft.headers).filter(([name]) => names.includes(name))),
      ),
      setAsync: method(
        'internetHeaders.setAsync',
        (headers: Record<string, string>) => {
          for (const [name, value] of Object.entries(headers))
            outlook.draft.headers[name.toLowerCase()] = value;
        },
        validateHeaders,
      ),
      // There is no `removeAsync`, because it is unreliable in Outlook.
    },
    sessionData: {
      getAllAsync: method(
        'sessionData.getAllAsync',
        () => (Object.keys(outlook.draft.sessionData).length > 0 ? { ...outlook.draft.sessionData } : '{}'),
        requireMailbox(11),
      ),
      setAsync: method(
        'sessionData.setAsync',
        (key: string, value: string) => {
          outlook.draft.sessionData[key] = value;
        },
        requireMailbox(11),
      ),
    },
    notificationMessages: {
      getAllAsync: method('notificationMessages.getAllAsync', () =>
        Object.entries(outlook.draft.bars).map(([key, bar]) => ({ key, ...bar })),
      ),
      replaceAsync: method(
        'notificationMessages.replaceAsync',
        (key: string, bar: OutlookBar) => {
          outlook.draft.bars[key] = { ...bar };
        },
        validateBar,
      ),
      removeAsync: method('notificationMessages.removeAsync', (key: string) => {
        if (!(key in outlook.draft.bars)) throw new Error('No such notification');
        delete outlook.draft.bars[key];
      }),
    },
  };

  function register(name: string, handler: (event: unknown) => void): void {
    handlers[name] = handler;
  }

  const office = {
    onReady: async (callback?: () => void) => {
      // Office.js waits for the document.
      const { document } = globalThis as { document?: EventTarget & { readyState: string } };
      if (document?.readyState === 'loading') {
        await new Promise((resolve) => document.addEventListener('DOMContentLoaded', resolve));
      }
      callback?.();
    },
    actions: { associate: register },
    EventType: { ItemChanged: 'olkItemSelectedChanged', OfficeThemeChanged: 'officeThemeChanged' },
    context: {
      displayLanguage: outlook.language,
      officeTheme: { bodyBackgroundColor: outlook.background },
      requirements: {
        isSetSupported: (name: string, version: string) =>
          name === 'Mailbox' && Number(version.split('.')[1]) <= outlook.mailboxMinor,
      },
      // Each runtime works on a copy from when it was loaded, and saves all of it.
      roamingSettings: {
        get: (key: string) => settings[key],
        set: (key: string, value: unknown) => {
          settings[key] = value;
        },
        remove: (key: string) => delete settings[key],
        saveAsync: method('roamingSettings.saveAsync', () => {
          outlook.roamingSettings = { ...settings };
        }),
      },
      mailbox: {
        diagnostics: { hostName: outlook.hostName },
        userProfile: { emailAddress: outlook.address },
        addHandlerAsync: register,
        item,
      },
    },
  };
  return { office, handlers };
}
