using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class SyncRuleProperties
{
    [Fact]
    public void Only_equal_entries_need_no_action_and_changed_contents_are_always_copied()
    {
        var random = new Random(1);
        for (var round = 0; round < 20_000; round++)
        {
            var (wanted, existing) = (Draw(random), Draw(random));
            var action = SyncRule.Compare(wanted, existing);

            Assert.Equal(wanted == existing, action == SyncAction.None);
            if (wanted.Kind == LocalKind.File && (wanted.Size, wanted.Modified) != (existing.Size, existing.Modified))
                Assert.Equal(SyncAction.Replace, action);
        }
    }

    [Fact]
    public void Changing_the_owner_clears_set_id_bits_and_limits_group_bits_to_those_of_others()
    {
        for (var mode = 0u; mode <= Modes.AllButType; mode++)
        {
            var entry = new SyncEntry("f", LocalKind.File, 0, default, mode, new(1, 1));
            var copied = SyncRule.ForOwner(entry, new(2, 2), widens: false).Mode;

            Assert.Equal((0u, 0u, 0u), (copied & ~mode, copied & SetIds.Both, (copied >> 3) & ~copied & 7));
            Assert.True((copied & ~(mode >> 3) & 7) == 0, "the old group is now among the others");
            Assert.Equal(mode, SyncRule.ForOwner(entry, entry.Owner, widens: false).Mode);
        }
    }

    [Fact]
    public void A_private_file_stays_private_whatever_mode_its_source_has()
    {
        foreach (var mode in ((string[])["600", "640", "400", "750"]).Select(Modes.Parse))
        {
            var old = new SyncEntry("f", LocalKind.File, 0, default, mode, new(1, 1)) { IsPrivate = true };
            for (var wanted = 0u; wanted <= Modes.Permissions; wanted++)
            {
                var limited = SyncAccess.Limit(old.WithMode(wanted), old, setsOwner: false).Mode;
                Assert.Equal((true, 0u), (PrivateEntries.IsPrivate(limited), limited & ~mode & Modes.GroupAndOthers));
            }
        }
    }

    [Theory]
    [InlineData("user 1")]
    [InlineData("user -1 2")]
    [InlineData("team 1 2")]
    [InlineData("user 1 4294967295")]
    [InlineData("user 1 2\nuser 1 3")]
    public void An_invalid_owner_map_is_rejected(string text) =>
        Assert.Equal(Errno.Invalid, Assert.Throws<EosException>(() => OwnerMap.Parse(text.Split('\n'))).Why);

    [Fact]
    public void An_owner_map_applies_to_owners_and_to_acls()
    {
        var entry = new SyncEntry("f", LocalKind.File, 0, default, 0x1a0, new(1, 1));
        entry = entry with
        {
            Attributes = entry.Attributes.Add(PosixAcl.AccessKey, "u::rw-,u:1:r--,g::---,g:1:r--,m::r--,o::---"),
        };

        var mapped = OwnerMap.Parse(["", "# all", "\tuser  1 7 # ann"]).Apply(entry);

        Assert.Equal(new Owner(7, 1), mapped.Owner);
        Assert.Equal("u::rw-,u:7:r--,g::---,g:1:r--,m::r--,o::---", mapped.Attributes[PosixAcl.AccessKey]);
    }

    private static SyncEntry Draw(Random random) =>
        new(
            "f",
            random.Next(2) == 0 ? LocalKind.File : LocalKind.Link,
            (ulong)random.Next(2),
            new(random.Next(2)),
            (uint)random.Next(2),
            new((uint)random.Next(2), 0)
        );
}
