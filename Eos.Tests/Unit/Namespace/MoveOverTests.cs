using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests what happens to a file that <c>mv</c> replaces.</summary>
public class MoveOverTests
{
    private const int MaxMessages = 60;

    private NamespaceInMemory _eos = new();

    private void Make(string path, params string[] attributes)
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/" + path, true, null));
        foreach (var attribute in attributes)
        {
            var key = attribute[..attribute.IndexOf('=', StringComparison.Ordinal)];
            var value = attribute[(attribute.IndexOf('=', StringComparison.Ordinal) + 1)..];
            _eos.Must(h => new ChangeAttributes(
                h,
                "/eos/dev/" + path,
                ImmutableSortedDictionary<string, string>.Empty.Add(key, value),
                "",
                false
            ));
        }
    }

    private void Move(string from, string to) =>
        _eos.Must(h => new Rename(h, "/eos/dev/" + from, "/eos/dev/" + to, true));

    private ulong SizeOf(string path) =>
        Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/" + path))).Entry.Size;

    private IEnumerable<ulong> VersionsOf(string path, string name) =>
        Assert
            .IsType<Listing>(_eos.Do(h => new List(h, $"/eos/dev/{path}/.sys.v#.{name}", "", true)))
            .Entries.Select(e => e.Size)
            .Order();

    [Theory]
    [InlineData("d")]
    [InlineData("e")]
    public void The_replaced_file_becomes_a_version_if_versioning_is_enabled(string directory)
    {
        Make("d", "sys.versioning=2");
        Make("e");
        for (var i = 1ul; i <= 4; i++)
        {
            _eos.Put($"/eos/dev/{directory}/new", size: i);
            Move($"{directory}/new", "d/f");
            Assert.Equal(i, SizeOf("d/f"));
        }
        Assert.Equal([2ul, 3ul], VersionsOf("d", "f"));
        _eos.Heal();
        _eos.MustBeOneTree();
    }

    [Fact]
    public void No_version_is_kept_of_a_replaced_symlink_or_if_versioning_is_disabled()
    {
        Make("d", "sys.versioning=2");
        Make("e");
        _eos.Must(h => new MakeLink(h, "/eos/dev/d/l", "nowhere", false));
        foreach (var (to, size) in ((string, ulong)[])[("d/l", 1), ("e/f", 2), ("e/f", 3)])
        {
            _eos.Put("/eos/dev/new", size: size);
            Move("new", to);
        }
        Assert.Equal((1ul, 3ul), (SizeOf("d/l"), SizeOf("e/f")));
        Assert.Equal(["l"], _eos.Ls("/eos/dev/d"));
        Assert.Equal(["f"], _eos.Ls("/eos/dev/e"));
    }

    [Theory]
    [InlineData("d")]
    [InlineData("e")]
    public void The_replaced_file_goes_to_the_recycle_bin(string directory)
    {
        Make("d", $"{RecycleBin.Key}={RecycleBin.Root("dev")}");
        Make("e");
        _eos.Put("/eos/dev/d/f", 3, 5);
        _eos.Put($"/eos/dev/{directory}/new", size: 6);
        Move($"{directory}/new", "d/f");
        Assert.Equal(6ul, SizeOf("d/f"));
        var kept = Assert.Single(_eos.Ls(RecycleBin.Root("dev") + "/uid:3/2023/11/14/0"));
        Assert.StartsWith("#:#eos#:#dev#:#d#:#f.", kept, StringComparison.Ordinal);
        Assert.Equal(5ul, SizeOf("proc/recycle/uid:3/2023/11/14/0/" + kept));
        _eos.Heal();
        _eos.MustBeOneTree();
    }

    [Fact]
    public void Replacing_a_file_fails_if_the_recycle_bin_is_full()
    {
        Make("d", $"{RecycleBin.Key}={RecycleBin.Root("dev")}");
        _eos.Instance.Set(RecycleBin.Section, "size", "1");
        _eos.Put("/eos/dev/d/f", size: 5);
        _eos.Put("/eos/dev/d/new", size: 6);
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new Rename(h, "/eos/dev/d/new", "/eos/dev/d/f", true)));
        Assert.Equal((5ul, 6ul), (SizeOf("d/f"), SizeOf("d/new")));
    }

    [Fact]
    public void The_versions_of_the_moved_file_are_merged_with_those_of_the_replaced_file()
    {
        Make("d", "sys.versioning=9");
        Make("e", "sys.versioning=9");
        for (var i = 1ul; i <= 3; i++)
            _eos.Put("/eos/dev/d/f", size: i);
        for (var i = 11ul; i <= 13; i++)
            _eos.Put("/eos/dev/e/g", size: i);
        Move("e/g", "d/f");
        Assert.Equal(13ul, SizeOf("d/f"));
        Assert.Equal([1ul, 2ul, 3ul, 11ul, 12ul], VersionsOf("d", "f"));
        Assert.Empty(_eos.Ls("/eos/dev/e"));
        _eos.Heal();
        _eos.MustBeOneTree();
    }

    /// <summary>
    /// The gateway stops after each possible number of messages. The old content must exist once, as the file or as a
    /// version.
    /// </summary>
    [Theory]
    [InlineData("d/new")]
    [InlineData("e/new")]
    public void The_replaced_file_is_kept_wherever_the_rename_is_interrupted(string from)
    {
        var ends = new HashSet<bool>();
        for (var cut = 0; cut < MaxMessages; cut++)
        {
            _eos = new NamespaceInMemory();
            Make("d", "sys.versioning=2");
            Make("e");
            _eos.Put("/eos/dev/d/f", size: 5);
            _eos.Put("/eos/dev/" + from, size: 6);
            _eos.DoUntil(new Rename(_eos.Head(), "/eos/dev/" + from, "/eos/dev/d/f", true), cut);
            _eos.Heal();
            _eos.MustBeOneTree();
            var happened = _eos.Has("/eos/dev/" + from) == false;
            ends.Add(happened);
            Assert.Equal(happened ? 6ul : 5ul, SizeOf("d/f"));
            if (happened)
                Assert.Equal([5ul], VersionsOf("d", "f"));
        }
        Assert.Equal(2, ends.Count);
    }
}
