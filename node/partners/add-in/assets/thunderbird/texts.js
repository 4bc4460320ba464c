/** @type {Promise<Translate & { language: string }>} The texts in Thunderbird's language. */
globalThis.translation = fetch('core/texts.json')
  .then((response) => response.json())
  .then((texts) => SealgateAddIn.translator(texts, messenger.i18n.getUILanguage()));
