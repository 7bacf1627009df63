using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

/// <summary>Checks the access rules of a sync against the rules that directories enforce.</summary>
public sealed class SyncAccessProperties
{
    private static readonly Caller[] Users =
    [
        .. from uid in (uint[])[101, 102, 103, 104]
        from gid in (uint[])[101, 102, 103, 104]
        from second in (uint[])[101, 102, 103, 104]
        where gid <= second
        select new Caller(uid, gid) { Gids = [second] },
    ];

    [Fact]
    public void A_directory_that_is_within_another_gives_no_user_more() => Seeds.ForAll(4000, random =>
        {
            var (inner, outer) = (Draw(random), Draw(random));
            if (inner.Access.IsWithin(outer.Access))
                Assert.All(Users, user => Assert.Equal(default, BitsOf(user, inner) & ~BitsOf(user, outer)));
        });

    [Fact]
    public void An_existing_directory_is_never_opened_and_only_its_owner_keeps_more_than_the_source_gives() =>
        Seeds.ForAll(400, random =>
        {
            var (wanted, existing) = (Draw(random), Draw(random));
            var limited = SyncAccess.Limit(wanted, existing, setsOwner: false);

            Assert.All(Users, user => Assert.Equal(default, BitsOf(user, limited) & ~BitsOf(user, existing)));
            Assert.All(Users.Where(user => user.Uid != limited.Owner.Uid), user =>
                Assert.Equal(default, BitsOf(user, limited) & ~BitsOf(user, wanted) & ~Need.Write)
            );
            Assert.True(SyncAccess.Limit(wanted, limited, setsOwner: false).HasAccessOf(limited));
            Assert.True(SyncAccess.Limit(wanted, wanted, setsOwner: false).HasAccessOf(wanted));
        });

    [Theory]
    [InlineData("*.tmp", "/a/.b.tmp", false, true)]
    [InlineData("*.tmp", "/a.tmp/b", false, false)]
    [InlineData("/cache", "/cache", false, true)]
    [InlineData("/cache", "/a/cache", true, false)]
    [InlineData("cache/", "/a/cache", true, true)]
    [InlineData("cache/", "/a/cache", false, false)]
    [InlineData("a/*/c", "/x/a/b/c", false, true)]
    [InlineData("/a/**/c", "/a/c", false, true)]
    [InlineData("/a/**/c", "/a/b/b/c", false, true)]
    [InlineData("/a/**", "/a", true, false)]
    [InlineData("/a/**", "/a/b", false, true)]
    public void An_exclude_pattern_matches_names_or_paths(
        string pattern,
        string path,
        bool isDirectory,
        bool matches
    ) => Assert.Equal(matches, new ExcludeList([pattern]).Matches(path, isDirectory));

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("./cache")]
    public void An_exclude_pattern_that_cannot_match_is_rejected(string pattern) =>
        Assert.Equal(Errno.Invalid, Assert.Throws<EosException>(() => new ExcludeList([pattern])).Why);

    private static Need BitsOf(Caller user, SyncEntry entry)
    {
        var stored = PosixAcl.Of(entry.Attributes, entry.Mode) is { } acl
            ? entry.Attributes.SetItem(PosixAcl.AccessKey, acl.StoredText)
            : entry.Attributes;
        return ModeRules.BitsOf(user, new DirectoryRecord(default, default, entry.Owner, entry.Mode, default, stored));
    }

    private static SyncEntry Draw(Random random)
    {
        var entry = new SyncEntry("d", LocalKind.Directory, 0, default, 0, new(Id(), Id()));
        if (random.Next(3) == 0)
        {
            PosixAclEntry[] entries = [new('g', null, Bits()), new(random.Next(2) == 0 ? 'u' : 'g', Id(), Bits())];
            entry = entry with { Attributes = entry.Attributes.Add(PosixAcl.AccessKey, $"{PosixAcl.Of(entries)}") };
        }

        return entry.WithMode(0x1c0 | (Bits() << 3) | Bits());

        uint Id() => (uint)random.Next(101, 104);

        uint Bits() => random.GetItems<uint>([0, 5, 7], 1)[0];
    }
}
