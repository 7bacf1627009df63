using Eos.Cli;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests user and group lookup in the passwd and group files, with the C library as a fallback.</summary>
public sealed class NamesTests
{
    [Fact]
    public void Names_missing_from_the_files_are_looked_up_in_the_system()
    {
        var names = new Names("/nonexistent", "/nonexistent", usesLibc: true);
        Assert.Equal((0u, 0u), (names.Uid("root"), names.Gid("root")));
        Assert.Equal(("root", "root"), (names.User(0), names.Group(0)));
        Assert.Equal(("4000000001", "4000000002"), (names.User(4_000_000_001), names.Group(4_000_000_002)));
        Assert.Null(names.Uid("nobody-of-that-name-here"));
        Assert.Null(names.Gid("no-group-of-that-name-here"));
        Assert.Equal(4_000_000_001u, names.Uid("4000000001"));
    }

    [Fact]
    public void Without_system_lookup_only_the_files_are_used()
    {
        var names = new Names("/nonexistent", "/nonexistent");
        Assert.Equal(("0", "0"), (names.User(0), names.Group(0)));
        Assert.Null(names.Uid("root"));
    }
}
