using Eos.Kv;
using Eos.Tests.Support;

namespace Eos.Tests.Golden;

public class WireContractTests
{
    /// <summary>
    /// Each line of stored.txt has a manifest and its bytes in hex. Lines may be added, but never changed.
    /// </summary>
    [Fact]
    public void Every_event_ever_shipped_can_be_read()
    {
        var lines = File.ReadAllLines(RepositoryFile.Path("Eos.Tests/Golden/stored.txt"));
        var stored = Manifests
            .All.Where(m =>
                m.Name.Contains(".e.", StringComparison.Ordinal)
                || m.Name.EndsWith("snapshot", StringComparison.Ordinal)
            )
            .Where(m => !KvWire.Manifests.Contains(m))
            .OrderBy(m => lines.TakeWhile(line => !line.StartsWith($"{m.Name} ", StringComparison.Ordinal)).Count());
        RepositoryFile.MustEqual(
            "Eos.Tests/Golden/stored.txt",
            string.Concat(
                stored.Select(m =>
                    $"{m.Name} {Convert.ToHexStringLower(m.Encode(Samples.Of(m.Type, new Random(42))))}\n"
                )
            )
        );
        foreach (var line in lines)
        {
            var name = line[..line.IndexOf(' ')];
            var bytes = Convert.FromHexString(line[(line.IndexOf(' ') + 1)..]);
            var manifest = Manifests.Named(name);
            Assert.NotNull(manifest);
            Assert.Equal(bytes, manifest.Encode(manifest.Decode(bytes)));
        }
    }
}
