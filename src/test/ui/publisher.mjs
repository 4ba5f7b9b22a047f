// Publishes numbered messages in bursts, and prints each number that is acknowledged. Arguments: port, topic.
import mqtt from 'mqtt';

const [port, topic] = process.argv.slice(2);
const client = await mqtt.connectAsync(`mqtt://127.0.0.1:${port}`, {protocolVersion: 5, reconnectPeriod: 0});
for (let first = 0; first < 60_000; first += 20) {
  await Promise.all(Array.from({length: 20}, async (_, index) => {
    await client.publishAsync(topic, `${first + index} `, {qos: 1});
    console.log(`acknowledged ${first + index}.`);
  }));
}
await client.endAsync();
