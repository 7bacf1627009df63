using Eos.Api;
using Eos.Cli.Sync;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Imports;

/// <summary>Tests that the copy of a subdirectory takes over the restrictions of the directories above it.</summary>
public sealed class SourceAncestorTests
{
    private const string Outer = "/eos/dev/outer",
        Top = $"{Outer}/middle/top";

    private static readonly uint[] Users = [1, 2, 3],
        Groups = [10, 11, 12];

    [Fact]
    public void A_copy_gives_nobody_a_permission_that_the_source_withholds() => Seeds.ForAll(3000, random =>
        {
            var (top, ancestors) = (
                RandomDirectory(random),
                new[] { RandomDirectory(random), RandomDirectory(random) }
            );
            var members = Users
                .Append(4u)
                .ToDictionary(uid => uid, _ => Groups.Where(_ => random.Next(2) == 0).ToArray());
            var knowsMembers = random.Next(2) == 0;

            var copy = knowsMembers
                ? new SourceAncestors(ancestors).Narrow(top, uid => [.. members.GetValueOrDefault(uid, [])])
                : new SourceAncestors(ancestors).Narrow(top);

            // Without memberships, the owner is taken to be in the group of her directory.
            foreach (
                var (uid, gids) in members.Where(user =>
                    knowsMembers || user.Key != top.Owner.Uid || user.Value.SequenceEqual([top.Owner.Gid])
                )
            )
            {
                var user = new TrialUser(uid, [.. gids], []);
                var before = ancestors.All(one => (one.ByMode.BitsOf(user) & 1) != 0) ? top.ByMode.BitsOf(user) : 0;
                Assert.Equal(0u, copy.ByMode.BitsOf(user) & ~before);
            }
        });

    [Theory]
    [InlineData("711", "", "755", "u:2:rx,g:10:rwx!d,z:r")]
    [InlineData("750", "", "750", "g:10:rwx!d")]
    [InlineData("700", "u:2:x", "700", "u:2:rx,g:10:!d")]
    [InlineData("755", "u:3:!x", "755", "u:2:rx,g:10:rwx!d,z:r,u:3:!x")]
    public void The_top_keeps_what_the_directory_above_admits(string mode, string acl, string copyMode, string copyAcl)
    {
        var copy = new SourceAncestors([Of(mode, acl)]).Narrow(Of("755", "u:2:rx,g:10:rwx!d,z:r"));

        Assert.Equal((Modes.Parse(copyMode), copyAcl), (copy.Mode, copy.Attributes[AttributeKeys.SysAcl]));

        static DirectoryAccess Of(string mode, string acl) =>
            new(new(1, 10), Modes.Parse(mode), NoOptions.Add(AttributeKeys.SysAcl, acl));
    }

    [Fact]
    public void A_mirror_is_told_to_admit_only_the_group_that_can_reach_its_source()
    {
        var lab = CreateLab();
        lab.Eos.Must(head => new ChangeOwner(head, Top, $"{Cem}", $"{Cem}", false));
        new SnapshotsInMemory(lab.Eos, Top).AddTree();

        var closed = DescribeTop(lab).ByMode;
        lab.Chmod(Outer, "711");
        var open = DescribeTop(lab).ByMode;

        Assert.Equal((0u, 5u), (closed.BitsOf(new(Cem, [Cem], [])), closed.BitsOf(new(Bob, [Gid], []))));
        Assert.Equal((7u, 5u), (open.BitsOf(new(Cem, [Cem], [])), open.BitsOf(new(4711, [], []))));
    }

    [Theory]
    [InlineData("Principal", "bob", "middle/*", "", "ann cem")]
    [InlineData("Principal", "bob", "other/*", "", "ann bob cem")]
    [InlineData("Principal", "*", "*.key", "", "")]
    [InlineData("Principal", "*", "${aws:username}/*", "", "")]
    [InlineData("NotPrincipal", "ann", "*", "", "ann")]
    [InlineData("Principal", "*", "*", ""","Condition":{"Bool":{"aws:SecureTransport":"false"}}""", "ann bob cem")]
    public void A_mirror_keeps_out_those_whom_a_bucket_above_denies_reading(
        string field,
        string user,
        string keys,
        string condition,
        string readers
    )
    {
        var lab = CreateLab();
        lab.Chmod(Outer, "755");
        lab.SetPolicy(Outer, DenyReading(field, user, keys) + condition);
        new SnapshotsInMemory(lab.Eos, Top).AddTree();

        Assert.Equal(readers, ReadersOfMirror(lab));
    }

    [Fact]
    public void A_mirror_keeps_out_those_whom_the_space_of_a_directory_above_denies_entry()
    {
        var lab = CreateLab();
        lab.Chmod(Outer, "755");
        lab.Run(Root, $"space config default space.attr.sys.acl=>u:{Bob}:!x");
        new SnapshotsInMemory(lab.Eos, Top).AddTree();

        Assert.Equal("ann cem", ReadersOfMirror(lab));
    }

    [Theory]
    [InlineData("middle/*", false)]
    [InlineData("other/*", true)]
    public async Task A_sync_skips_a_source_that_a_bucket_above_denies_to_somebody(string keys, bool isCopied)
    {
        var lab = CreateLab();
        lab.SetPolicy(Outer, DenyReading("Principal", "bob", keys));
        lab.Put(Root, $"{Top}/f", "644");

        await SyncInMemory.RunAsync(new(lab.Eos, Top), Root, Top, "/eos/dev/copy");

        Assert.Equal(isCopied, lab.Reads(Root, "/eos/dev/copy/f"));
    }

    [Theory]
    [InlineData(Cem, Cem, Root)]
    [InlineData(Bob, Gid, Bob)]
    public async Task A_sync_gives_the_top_to_root_if_its_owner_is_kept_out_above(uint uid, uint gid, uint owner)
    {
        var lab = CreateLab();
        lab.Eos.Must(head => new ChangeOwner(head, Top, $"{uid}", $"{gid}", false));

        await SyncInMemory.RunAsync(new(lab.Eos, Top), Root, Top, "/eos/dev/copy");

        Assert.Equal(owner, lab.OwnerOf("/eos/dev/copy").Uid);
    }

    [Fact]
    public async Task A_sync_from_Eos_closes_the_copy_and_says_so()
    {
        var lab = CreateLab();
        lab.Put(Root, $"{Top}/f", "644");

        var output = await SyncInMemory.RunAsync(new(lab.Eos, Top), Root, Top, "/eos/dev/copy");

        Assert.Contains(SyncAccess.AncestorsWarning, output);
        Assert.Equal((true, false), (lab.Reads(Root, "/eos/dev/copy/f"), lab.Reads(Cem, "/eos/dev/copy/f")));
    }

    [Theory]
    [InlineData("700", "700")]
    [InlineData("750", "750")]
    [InlineData("711", "755")]
    public async Task A_local_source_is_limited_by_the_directories_above_its_real_path(string outer, string expected)
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.Of("outer/middle/top"));
        File.CreateSymbolicLink(folder.Of("link"), folder.Of("outer/middle/top"));
        foreach (var (name, mode) in new[] { (".", "755"), ("outer", outer), ("outer/middle", "755"), ("link", "755") })
            LocalPath.Of(folder.Of($"{name}/.")).SetMode(Modes.Parse(mode));
        using var source = LocalDirectory.Open(folder.Of("link"));

        var top = SyncAccess.LimitTop(
            (await source.DescribeAsync(".", default))!,
            new(await source.ListAncestorsAsync(".", default)),
            keepsOwners: true
        );

        Assert.Equal(Modes.Parse(expected), top.Mode);
    }

    private static string DenyReading(string field, string user, string keys) =>
        $$"""
            "Effect":"Deny","{{field}}":{"AWS":"{{(user == "*" ? user : $"arn:aws:iam:::user/{user}")}}"},
            "Action":"s3:GetObject","Resource":"arn:aws:s3:::outer/{{keys}}"
            """;

    private static DirectoryAccess DescribeTop(LabInMemory lab)
    {
        var id = new BucketsInMemory(lab.Eos).RecordOf(Top).Id;
        var answer = lab.Eos.Do(head => new FeedProtocol.Describe(head, Top, [new(id, "")]));
        var top = Assert.IsType<FeedProtocol.Described>(answer).Entries[0].Entry!.Properties;
        return new(top.Owner!.Value, top.Mode, top.Attributes);
    }

    /// <summary>Names the users who can list a directory with the permissions that a mirror gives its top.</summary>
    private static string ReadersOfMirror(LabInMemory lab)
    {
        var (owner, mode, attributes) = DescribeTop(lab);
        var copy = new DirectoryRecord(new(1), default, owner, mode, default, attributes);
        var readers = new[] { Ann, Bob, Cem }.Where(uid =>
            Authorization.Authorize(new(uid, uid), EntryAction.List, copy, null).IsAllowed
        );
        return string.Join(' ', readers.Select(lab.Eos.Facts.Users().User));
    }

    /// <summary>Creates an open directory below one that only the team can enter.</summary>
    private static LabInMemory CreateLab()
    {
        var lab = new LabInMemory();
        foreach (var path in (string[])[Outer, $"{Outer}/middle", Top])
            lab.Mkdir(Root, path, "755");
        lab.Eos.Must(head => new ChangeOwner(head, Outer, "0", $"{Gid}", false));
        lab.Chmod(Outer, "750");
        return lab;
    }

    private static DirectoryAccess RandomDirectory(Random random)
    {
        PosixAclEntry[] named = [new('u', Users[random.Next(3)], Bits()), new('g', Groups[random.Next(3)], Bits())];
        var acl = PosixAcl.Of(named.Where(_ => random.Next(3) == 0).Append(new('g', null, Bits())));
        return new(
            new(Users[random.Next(3)], Groups[random.Next(3)]),
            Modes.OwnerBits | (Bits() << 3) | Bits(),
            acl.IsExtended ? NoOptions.Add(PosixAcl.AccessKey, acl.StoredText) : NoOptions
        );

        uint Bits() => (uint)(random.Next(8) | random.Next(2));
    }
}
