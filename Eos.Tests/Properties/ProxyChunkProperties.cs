using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

public class ProxyChunkProperties
{
    [Fact]
    public void A_message_arrives_exactly_when_none_of_its_chunks_is_lost_despite_noise_between_messages() =>
        Seeds.ForAll(50, random =>
        {
            var receiver = new ProxyChunks();
            for (var n = 0; n < 20; n++)
            {
                var text = new string((char)('a' + n), random.Next(2) == 0 ? 70_000 : random.Next(100_000));
                var message = new Refused(new OpId(Guid.Empty, 1), Errno.Invalid, text);
                var chunks = ProxyChunks.Split(message).ToList();
                var arrived = chunks.Where(_ => random.Next(5) > 0).ToList();
                var noise = new byte[random.Next(40)];
                random.NextBytes(noise.AsSpan(Math.Min(noise.Length, random.Next(12))));

                Assert.All(chunks, chunk => Assert.InRange(chunk.Length, 1, 31_000));
                Assert.Equal(
                    arrived.Count == chunks.Count ? [message] : [],
                    arrived.Select(receiver.Add).OfType<Refused>()
                );
                Assert.False(random.Next(3) == 0 && receiver.Add(noise) is IReply);
            }
        });
}
