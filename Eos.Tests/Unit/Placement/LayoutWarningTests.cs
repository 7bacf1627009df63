using System.Collections.Immutable;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>
/// Tests the warning for a layout that cannot be placed, which gives the required and available node counts.
/// </summary>
public sealed class LayoutWarningTests
{
    private const string OneNode =
        "no file can currently be stored with these settings: 3 replicas on different nodes: "
        + "3 nodes with a filesystem are needed, and space 'default' has 1 filesystem on 1 node";

    private readonly NamespaceInMemory _eos = new();

    public LayoutWarningTests() => _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ed));

    [Fact]
    public void Setting_attributes_that_need_more_nodes_than_exist_returns_a_warning()
    {
        Assert.Equal(
            OneNode,
            Set("/eos/dev/d", ("sys.forced.layout", "replica"), ("sys.forced.nstripes", "3")).Warning
        );
        Assert.Equal("", Set("/eos/dev/d", ("user.tag", "x")).Warning);
        Assert.Contains(
            "space 'other' has 0 filesystems on 0 nodes",
            Set("/eos/dev/d", ("sys.forced.space", "other")).Warning
        );

        _eos.AddFilesystem(2);
        Assert.Equal(
            "uploads with 2 replicas to space default can stop if one node fails",
            Set("/eos/dev/d", ("sys.forced.space", "default"), ("sys.forced.nstripes", "2")).Warning
        );
        Assert.Contains(
            "3 nodes with a filesystem are needed, and space 'default' has 2 filesystems on 2 nodes",
            Set("/eos/dev/d", ("user.forced.nstripes", "3")).Warning
        );
    }

    [Fact]
    public void Recursive_and_linked_attributes_return_the_layout_warning()
    {
        var ofTree = _eos.Do(h =>
            Attributes(h, "/eos/dev/d", ("sys.forced.layout", "replica"), ("sys.forced.nstripes", "3")) with
            {
                Recursive = true,
            }
        );
        Assert.Equal(OneNode, Assert.IsType<TreeDone>(ofTree).Warning);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/plain", false, 0x1ed));
        Assert.Equal(OneNode, Set("/eos/dev/plain", ("sys.attr.link", "/eos/dev/d")).Warning);
    }

    [Fact]
    public void Space_policies_and_file_layout_changes_return_the_layout_warning()
    {
        Configure("space.policy.nstripes=3");
        Assert.Equal(
            $"success: defining space default as policy.layout='replica'\nwarning: {OneNode}",
            string.Join('\n', Configure("space.policy.layout=replica"))
        );
        Assert.Equal(
            "success: defining space default as policy.checksum='md5'",
            Assert.Single(Configure("space.policy.checksum=md5"))
        );
        Assert.Contains("warning: ", Configure("space.attr.sys.forced.nstripes=3")[^1]);
        Configure("space.attr.sys.forced.nstripes=remove");
        Configure("space.policy.layout=plain");
        _eos.Put("/eos/dev/f");
        Assert.Contains(
            "3 nodes with a filesystem are needed",
            Assert.IsType<Done>(_eos.Do(h => new ChangeLayout(h, "/eos/dev/f", 3, null, null))).Warning
        );
    }

    [Fact]
    public void Two_replicas_on_a_single_server_need_no_warning() =>
        Assert.Equal("", Set("/eos/dev/d", ("sys.forced.layout", "replica"), ("sys.forced.nstripes", "2")).Warning);

    private Done Set(string path, params (string Key, string Value)[] attributes) =>
        Assert.IsType<Done>(_eos.Do(h => Attributes(h, path, attributes)));

    private static ChangeAttributes Attributes(
        Head head,
        string path,
        params (string Key, string Value)[] attributes
    ) =>
        new(
            head,
            path,
            attributes.ToImmutableSortedDictionary(a => a.Key, a => a.Value, StringComparer.Ordinal),
            "",
            false
        );

    private ImmutableArray<string> Configure(string pair) =>
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, "space", "config", ["default", pair], NoOptions))).Lines;
}
