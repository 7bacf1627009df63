using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public class ExchangeTests
{
    private NamespaceInMemory _eos = new();

    /// <summary>Each entry is identified by the size of the file that it leads to.</summary>
    [Theory]
    [InlineData("a/f", "b/f")]
    [InlineData("a/f", "b/d")]
    [InlineData("a/d", "b/f")]
    [InlineData("a/d", "b/d")]
    [InlineData("a/link", "b/f")]
    [InlineData("b/f", "a/link")]
    [InlineData("a/d", "a/f")]
    public void An_exchange_swaps_both_names_or_neither_wherever_it_is_interrupted(string one, string other)
    {
        var ends = new HashSet<bool>();
        var isAnswered = false;
        for (var cut = 0; !isAnswered || cut % 3 != 0; cut++)
        {
            Fill();
            var before = (SizeOf(one), SizeOf(other));
            var request = Exchange(_eos.HeadOfAnother(), one, other);
            isAnswered = _eos.DoUntil(request, cut / 3) is not null;
            var seen = (SizeOf(one), SizeOf(other));
            Assert.False(seen.Item1 is not null && seen.Item1 == seen.Item2);

            if (cut % 3 == 1)
                _eos.Heal();
            _eos.CrashMover();
            var answer = cut % 3 == 2 ? _eos.Do(request) : null;
            _eos.Heal();
            _eos.MustBeOneTree();
            var after = (SizeOf(one), SizeOf(other));
            Assert.Equal(after == before && answer is null ? before : (before.Item2, before.Item1), after);
            ends.Add(after == before);
        }

        Assert.Equal(2, ends.Count);
    }

    [Fact]
    public void An_exchange_cannot_move_a_directory_below_itself()
    {
        Fill();
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Exchange(h, "a", "a/d/f")));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Exchange(h, "a/d/f", "a")));
        _eos.Heal();
        _eos.MustBeOneTree();
    }

    [Fact]
    public void Versions_follow_their_file()
    {
        Fill();
        _eos.Put("/eos/dev/a/f", size: 9, versions: 3);
        _eos.Put("/eos/dev/a/g", size: 8);
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Exchange(h, "b/f", "a/f")));
        _eos.Must(h => Exchange(h, "a/f", "a/g"));
        Assert.Equal((false, true), (_eos.Has("/eos/dev/a/.sys.v#.f"), _eos.Has("/eos/dev/a/.sys.v#.g")));

        _eos.Put("/eos/dev/a/f", size: 7, versions: 3);
        var versions = _eos.Ls("/eos/dev/a/.sys.v#.f");
        _eos.Must(h => Exchange(h, "a/f", "a/g"));
        Assert.Equal(versions, _eos.Ls("/eos/dev/a/.sys.v#.g"));
        _eos.Heal();
        _eos.MustBeOneTree();
    }

    private static Rename Exchange(Head head, string one, string other) =>
        new(head, $"/eos/dev/{one}", $"/eos/dev/{other}", false) { IsExact = true, IsExchange = true };

    private void Fill()
    {
        _eos = new NamespaceInMemory();
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a/d", true, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/b/d", true, null));
        foreach (var (index, path) in ((string[])["a/f", "b/f", "a/d/f", "b/d/f", "a/shared"]).Index())
            _eos.Put($"/eos/dev/{path}", size: (ulong)index + 1);
        _eos.Must(h => new MountProtocol.MakeHardLink(h, "/eos/dev/a/shared", "/eos/dev/a/link"));
    }

    /// <summary>Returns the size of the file that the path leads to, or null if the name is held.</summary>
    private ulong? SizeOf(string path) =>
        _eos.Do(h => new Stat(h, $"/eos/dev/{path}")) switch
        {
            Status { Entry.Kind: EntryKind.Directory } => SizeOf($"{path}/f"),
            Status file => file.Entry.Size,
            var other => other is Unknown ? null : throw new InvalidOperationException($"{other}"),
        };
}
