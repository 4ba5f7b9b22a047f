// Arranges the settings of a bridge or broker for its form: the main ones first, and all others in folded groups.

/** @typedef {{key: string, group: string, label?: string, help?: string}} Field */
/** @typedef {{main: Record<string, [string, string]>, groups: [string, RegExp][]}} Layout the label and help of each main setting */

/** @type {Layout} */
const BRIDGE = {
  main: {
    source: ['Source broker', 'The broker at which the bridge subscribes, or listener for devices that publish to mqtt-dq.'],
    filter_topic: ['Topics to forward', 'One topic filter per line, such as devices/#.'],
    remote: ['Destination broker', 'The broker to which the messages are forwarded.'],
    remote_topic: ['Topic at the destination', '${topic} stands for the original topic, as in plant-7/${topic}. ${topic.3} is its third level, and ${topic.3..} the levels from there on.'],
    remote_qos: ['QoS at the destination', '${qos} keeps the original QoS. With 0, messages are not acknowledged and can be lost.'],
    deadline: ['Deadline', 'For commands from a remote source, such as 30s: each arrives within this time of reaching that broker, or never. 0 forwards them however old they are.'],
    'queue.max_total_bytes': ['Disk limit per partition', 'Such as 1GB. Beyond this size, the oldest queued messages are dropped. auto uses up to three quarters of the volume.'],
  },
  groups: [
    ['Enabling and renaming', /^(enable|renamed_from)$/],
    ['Topics and messages', /^(exclude_topic|strip_prefix|remote_retain|restore_retained|live_first|topic_interval_.*|max_hops|site)$/],
    ['Arrival time', /^arrival_/],
    ['Connection', /^(proto_.*|clientid_prefix|keepalive_s|pool_size|remote_session|connect_on_demand)$/],
    ['Throughput and retries', /^(max_inflight|priority|max_publish_.*|subscriber_wait_s|.*_timeout_m?s)$/],
    ['Storage', /^(queue.*|buffer_pool_size)$/],
    ['Batching', /^(batch\..*|unbatch)$/],
  ],
};

/** @type {Layout} */
const BROKER = {
  main: {
    server: ['Address', 'As host:port. Without a port: 1883, or 8883 with TLS.'],
    username: ['User name', 'Leave empty for anonymous access.'],
    password: ['Password', 'Not shown again after saving.'],
    'ssl.enable': ['Use TLS', 'Encrypts the connection.'],
    'ssl.verify': ['Certificate check', 'verify_peer validates the certificate and the host name. verify_none validates nothing.'],
    'ssl.cacertfile': ['CA certificate', "Path of a PEM file on the service's machine. Leave empty for a public CA."],
  },
  groups: [
    ['TLS and credential files', /^(ssl\..*|.*_file)$/],
    ['Connection', /^(transport|path|proxy|connect.*|fallback_servers|primary_retry_s|max_reconnect_delay_s|max_bytes_per_second|clientid.*|topic_aliases|require_site_tags|proto_ver|keepalive_s)$/],
    ['Subscriptions', /^(session_expiry_s|receive_maximum|max_packet_size|subscribe_qos|retain_handling|watch_drops|unsubscribe_delay)$/],
    ['Cloud provider', /^profile/],
  ],
};

/** @type {Layout} */
const LISTENER = {
  main: {
    address: ['Listen address', "This machine's address on the devices' network. Leave empty for all interfaces."],
    port: ['Port', 'Uses TLS if there is a certificate and no separate TLS port.'],
    'ssl.certfile': ['Certificate', "Path of a PEM file on the service's machine. Without one, passwords are sent in plain text."],
    'ssl.keyfile': ['Private key', 'Path of the unencrypted PEM key of that certificate.'],
    allow_anonymous: ['Anonymous clients', 'Accepts clients without a user name. The ACL rules still apply.'],
  },
  groups: [['TLS port and client certificates', /^ssl\./]],
};

const OTHERS = 'Other settings';

/**
 * @param {string} section of the configuration
 * @param {Field[]} fields
 * @returns {{main: Field[], groups: [string, Field[]][]}} every field exactly once
 */
export function arrange(section, fields) {
  const {main, groups} = {bridges: BRIDGE, listener: LISTENER}[section] ?? BROKER;
  const titleOf = (/** @type {Field} */ {key}) => groups.find(([, keys]) => keys.test(key))?.[0] ?? OTHERS;
  const rest = fields.filter(({key}) => !(key in main));
  /** @type {[string, Field[]][]} */
  const all = [...groups.map(([title]) => title), OTHERS].map(title => [title, rest.filter(field => titleOf(field) === title)]);
  return {
    main: Object.entries(main).flatMap(([key, [label, help]]) => fields.filter(field => field.key === key).map(field => ({...field, label, help}))),
    groups: all.filter(([, members]) => members.length > 0),
  };
}
