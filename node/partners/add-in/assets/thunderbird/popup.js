/** The toolbar button's popup. The session lives in the background page, because the popup closes at any click beside it. */
const METHODS = [
  'peek',
  'refresh',
  'setEncrypt',
  'confirm',
  'correct',
  'requestCode',
  'submitCode',
  'signOut',
];

Promise.all([messenger.tabs.query({ active: true, currentWindow: true }), translation]).then(
  ([[tab], translate]) => {
    const call = (method) => (argument) => messenger.runtime.sendMessage({ tabId: tab.id, method, argument });
    const session = Object.fromEntries(METHODS.map((method) => [method, call(method)]));
    SealgatePane.mount(document.body, session, translate);
  },
);
