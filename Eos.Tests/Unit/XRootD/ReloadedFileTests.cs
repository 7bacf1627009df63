using Eos.Host.Authentication;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests key files that change while a node is running.</summary>
public sealed class ReloadedFileTests
{
    [Fact]
    public void A_file_behind_a_symbolic_link_is_read_again_when_it_changes()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.Of("keys"), "two keys");
        File.CreateSymbolicLink(folder.Of("link"), "keys");
        var file = new ReloadedFile<string>(folder.Of("link"), File.ReadAllText, NullLogger.Instance);
        Assert.Equal("two keys", file.Content);

        File.WriteAllText(folder.Of("keys"), "one key");
        Assert.Equal("one key", file.Content);

        File.Delete(folder.Of("keys"));
        Assert.Null(file.Content);
    }
}
