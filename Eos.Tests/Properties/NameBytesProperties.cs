using System.Text;
using Eos.Client;
using Eos.Mount;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

public sealed class NameBytesProperties
{
    [Fact]
    public Task Every_name_round_trips_between_bytes_and_text() =>
        Seeds.RunAsync(seed =>
        {
            var random = new Random(seed);
            for (var i = 0; i < 5000; i++)
            {
                byte[] bytes = random.GetItems<byte>(
                    [0x61, 0x80, 0xa4, 0xc3, 0xe4, 0xed, 0xa0, 0xf0, 0x9f, 0xff],
                    i % 9
                );
                var text = NameBytes.ToText(bytes);
                Assert.Equal(text, Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)));
                Assert.Equal(bytes, NameBytes.ToBytes(text));

                var stored = new string(random.GetItems<char>("a\u00e4\uef80\uefa4\uefc3\uefe4", i % 6));
                Assert.Equal(stored, NameBytes.ToText(NameBytes.ToBytes(stored)));
            }
            return Task.CompletedTask;
        });
}
