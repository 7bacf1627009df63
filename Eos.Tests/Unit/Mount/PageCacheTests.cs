using Eos.Api;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests when the kernel is shown a new modification time, which makes it drop a file's pages.</summary>
public sealed class PageCacheTests
{
    [Fact]
    public void The_kernel_sees_a_new_time_exactly_after_a_change_by_another_client() => Seeds.ForAll(100, random =>
        {
            var node = ReadFile();
            var shown = Show(node);
            var isChangedElsewhere = false;
            for (var time = 2; time < 40; time++)
            {
                if (random.Next(4) == 0)
                {
                    node.Stored = Version(time);
                    isChangedElsewhere = true;
                }
                else
                {
                    Update(node, time, isFetched: random.Next(2) == 0);
                }
                if (random.Next(2) == 0)
                    continue;

                Assert.Equal(isChangedElsewhere, shown != (shown = Show(node)));
                Assert.Equal(!isChangedElsewhere, Node.IsSameVersion(node.Cached, node.Stored));
                node.Cached = node.Stored;
                isChangedElsewhere = false;
            }
        });

    [Fact]
    public void Other_data_with_the_time_of_an_own_update_invalidates_the_pages()
    {
        var node = ReadFile();
        Show(node);
        Update(node, 2, isFetched: false);

        node.Stored = Version(2) with { Checksum = Version(3).Checksum };

        Assert.Equal(new Instant(2), Show(node));
        Assert.False(Node.IsSameVersion(node.Cached, node.Stored));
    }

    [Fact]
    public void Attributes_become_cacheable_again_long_after_the_last_write()
    {
        var node = ReadFile();
        Show(node);
        Update(node, 2, isFetched: true);
        Assert.True(node.Attributes.IsVolatile);

        Assert.Equal(4096, Enumerable.Range(0, 5000).Count(_ => Show(node) == new Instant(1)));
        Assert.False(node.Attributes.IsVolatile);
    }

    private static Node ReadFile() => new(3, Version(1)) { Cached = Version(1), Pages = { HasPages = true } };

    private static void Update(Node node, int time, bool isFetched)
    {
        node.Pages.OnOwnWrite(10);
        node.Pages.Expect(Version(time) with { Checksum = node.Stored.Checksum }, isCommitted: false);
        node.Stored = Version(time);
        node.Pages.Expect(node.Stored, isCommitted: true);
        if (isFetched)
            node.Stored = Version(time, changed: time);
    }

    private static Instant Show(Node node)
    {
        var attributes = node.Attributes;
        node.Pages.OnAttributesSent(attributes);
        return attributes.KernelModified ?? attributes.Times.Modified;
    }

    private static Entry Version(int time, int changed = 0) =>
        new(
            "f",
            EntryKind.File,
            1,
            new(0x1a4, default, new Times(new(changed), new(time), default), false),
            10,
            2,
            new Checksum(ChecksumType.Adler32, $"{time:x8}")
        );
}
