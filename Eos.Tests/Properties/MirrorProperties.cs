using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests the rules by which a mirror keeps old files, limits access and follows accounts.</summary>
public sealed class MirrorProperties
{
    private const long Day = TimeSpan.SecondsPerDay;

    private static readonly string[] Names = ["ann", "bob", "eve", "joe", "kim", "lab", "ops"];

    public static TheoryData<int> SeedRows => [.. Seeds.Range(5)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void Sweeps_keep_the_first_state_of_each_day_for_a_week_and_the_latest_three(int seed)
    {
        var chance = new Random(seed);
        var all = new List<(string Name, string Path, long Time)>();
        var kept = new HashSet<string> { "not.of.a.mirror" };
        var now = 100 * Day;
        for (var number = 0ul; number < 1000; number++)
        {
            now += chance.Next(4) == 0 ? 0 : chance.Next(3000);
            var path = $"/lab/{chance.Next(3)}/f.log";
            all.Add((ReplacedNames.Of($"{chance.Next()}", now, number, "f.log", path), path, now));
            kept.Add(all[^1].Name);
            if (chance.Next(5) == 0)
                kept.ExceptWith([.. ReplacedNames.Expired(kept, now)]);
        }

        kept.ExceptWith([.. ReplacedNames.Expired(kept, now)]);

        var expected = all.GroupBy(one => one.Path)
            .SelectMany(file => file.DistinctBy(one => one.Time / Day).Union(file.TakeLast(3)))
            .Where(one => one.Time >= now - (7 * Day))
            .Select(one => one.Name);
        Assert.Superset(expected.Append("not.of.a.mirror").ToHashSet(), kept);
        Assert.InRange(kept.Count, 1, 1 + (3 * (8 + 3)));
    }

    [Fact]
    public void Directories_and_entries_of_format_5_are_kept_for_seven_days()
    {
        List<string> names = [.. Enumerable.Range(0, 9).Select(number => $"key.{Day}.{number}.name")];

        Assert.Empty(ReplacedNames.Expired(names, 8 * Day));
        Assert.Equal(names, ReplacedNames.Expired(names, (8 * Day) + 1));
    }

    [Fact]
    public void The_pause_between_copies_doubles_up_to_a_limit_and_ends_when_the_file_is_quiet()
    {
        var now = Instant.Epoch;
        var backoff = CopyBackoff.After(null, now, now);
        var pauses = new List<double>();
        for (var copies = 0; copies < 9; copies++)
        {
            pauses.Add(backoff.Pause.TotalSeconds);
            Assert.False(backoff.IsDue(now));
            now += backoff.Pause;
            Assert.True(backoff.IsDue(now));
            backoff = CopyBackoff.After(backoff, now, now);
        }

        now += TimeSpan.FromMinutes(4);
        Assert.Equal([1, 2, 4, 8, 16, 32, 64, 120, 120], pauses);
        Assert.Equal(1, CopyBackoff.After(backoff, now, now).Pause.TotalSeconds);
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_narrowed_directory_admits_nobody_whom_the_old_or_new_permissions_exclude(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < 2000; round++)
        {
            var (old, next) = (RandomDirectory(chance), RandomDirectory(chance));
            var between = MirrorNarrowing.Between(old, next) ?? old;
            var inConflict = PropertyConflicts.Narrow(next, old);
            Assert.True(PropertyConflicts.Narrow(inConflict, old).HasPropertiesOf(inConflict));
            for (var uid = 70_000u; uid < 70_003; uid++)
            {
                if (MayRead(uid, between) || MayRead(uid, inConflict))
                    Assert.True(MayRead(uid, old) && MayRead(uid, next), $"uid {uid} in round {round}");
                Assert.False(MayRead(uid, MirrorNarrowing.Between(old, next, hasMoved: true)!));
            }
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_mirrored_id_names_the_same_person_or_nobody_and_a_failback_restores_it(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var (a, b) = (RandomAccounts(chance), RandomAccounts(chance));
            var forth = new ClosedIds(SiteOf(a, "a"), UsersOf(b), hasFailedOver: false);
            var back = new ClosedIds(SiteOf(b, "b"), UsersOf(a), hasFailedOver: true);
            foreach (var user in AccountTable.Of(a).Users)
            {
                var original = Owned(user.Uid, user.Gid);
                var copy = forth.Translate(original);
                var (uid, gid) = copy.Properties.Owner!.Value;

                Assert.Equal(user.Name, AccountTable.Of(b).User(uid)?.Name ?? user.Name);
                Assert.Equal(user.Name, AccountTable.Of(b).GroupName(gid) ?? user.Name);
                Assert.True(copy.HasPropertiesOf(Owned(uid, gid)));
                Assert.True(back.Translate(copy).HasPropertiesOf(original));
            }
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void Following_changes_no_local_account_and_enables_users_only_at_a_promotion(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var (source, local) = (RandomAccounts(chance), RandomAccounts(chance));
            var rules = new FollowedAccounts(SiteOf(source, "a"), UserBook.Empty, "b", "/eos/a/home/", "/eos/b/copy");

            var following = Apply(Apply(local, rules.Follow(local).Revision), now => rules.Follow(now).Revision);
            var promoted = AccountTable.Of(Apply(following, FollowedAccounts.Promote(Revision.None, following, "a")));

            var (rest, skipped) = rules.Follow(following);
            Assert.Empty(rest.Values);
            Assert.Superset(
                local.Sections.SelectMany(one => one.Value).ToHashSet(),
                following.Sections.SelectMany(one => one.Value).ToHashSet()
            );
            foreach (var user in AccountTable.Of(source).Users)
            {
                var copy = AccountTable.Of(following).User(user.Name);
                Assert.Equal(copy?.Uid != user.Uid, skipped.Contains($"user {user.Name} (uid {user.Uid})"));
                Assert.Equal(
                    user.IsDisabled && copy is { IsDisabled: false } && copy.Uid == user.Uid,
                    Lockout.Find(SiteOf(source, "a"), AccountTable.Of(following)).Contains(new(user.Name))
                );
                if (copy?.Peer is null)
                    continue;
                Assert.Equal((true, "", $"/eos/b/copy/{user.Name}"), (copy.IsDisabled, copy.PasswordHash, copy.Home));
                Assert.Equal(user.IsDisabled, promoted.User(user.Name)!.IsDisabled);
            }

            foreach (var uid in promoted.Teams.Where(team => team.Peer is not null).SelectMany(team => team.Members))
                Assert.Equal(AccountTable.Of(source).User(uid)!.Name, promoted.User(uid)!.Name);
        }
    }

    [Fact]
    public void Disabled_and_removed_users_and_former_members_are_lockouts_until_the_local_accounts_agree()
    {
        Account[] users = [.. Names.Take(4).Select((name, i) => new Account(name, 70_000 + (uint)i, 100))];
        var team = new Team("lab", 70_010, [70_000, 70_003]);
        var local = Apply(
            InstanceState.Empty,
            users.Aggregate(AccountTable.Store(Revision.None, team), AccountTable.Store)
        );
        Account[] changed =
        [
            users[1] with
            {
                IsDisabled = true,
            },
            users[2] with
            {
                IsRemoved = true,
            },
            users[3] with
            {
                IsDisabled = true,
                AwaitsPromotion = true,
            },
        ];
        var other = Apply(
            local,
            changed.Aggregate(AccountTable.Store(Revision.None, team with { Members = [70_003] }), AccountTable.Store)
        );

        var lockouts = Lockout.Find(SiteOf(other, "b"), AccountTable.Of(local)).ToList();

        Assert.Equal(
            "'eos user disable bob', 'eos user rm eve', 'eos team leave lab ann'",
            Lockout.CommandsFor([.. lockouts])
        );
        Assert.All(lockouts, lockout => Assert.True(lockout.IsSettled(AccountTable.Of(other))));
    }

    [Fact]
    public void A_copy_keeps_its_second_owner()
    {
        var attributes = MirroredAttributes.Filter(NoOptions.Add(RecipientEntries.Key, "70001:70000"));
        var directory = new TreeEntry("", IsDirectory: true, 1, new(new(70_000, 70_000), 0x1c0, default, attributes));

        Assert.Equal((true, false), (MayRead(70_001, directory), MayRead(70_002, directory)));
    }

    [Fact]
    public void A_site_sends_no_secrets_and_no_user_of_an_administrator_group_is_followed()
    {
        var user = new Account("ann", 70_000, 4)
        {
            PasswordHash = "SECRET",
            Invitation = "SECRET",
            Subject = "SECRET",
        };
        var source = Apply(InstanceState.Empty, AccountTable.Store(Revision.None, user));

        var (revision, skipped) = new FollowedAccounts(SiteOf(source, "a"), UserBook.Empty, "b", "/a", "/b").Follow(
            InstanceState.Empty
        );

        Assert.DoesNotContain("SECRET", PeerSite.Encode(source, "a", "a").Text);
        Assert.Empty(revision.Values);
        Assert.Equal("user ann (uid 70000)", Assert.Single(skipped));
    }

    private static PeerSite SiteOf(InstanceState state, string name) =>
        PeerSite.Parse(PeerSite.Encode(state, name, name).Text);

    private static UserBook UsersOf(InstanceState state) => UserBook.Empty.With(AccountTable.Of(state));

    private static InstanceState Apply(InstanceState state, Func<InstanceState, Revision> revise) =>
        Apply(state, revise(state));

    private static InstanceState Apply(InstanceState state, Revision revision) =>
        revision.Values.Aggregate(state, (now, one) =>
            now.With(one.Key.Split(':')[0], one.Key.Split(':', 2)[1], one.Value)
        );

    private static InstanceState RandomAccounts(Random chance)
    {
        var (revision, users) = (Revision.None, new List<uint>());
        var id = AccountTable.FirstId;
        foreach (var name in Names.Where(_ => chance.Next(2) == 0))
        {
            id += (uint)chance.Next(1, 3);
            if (name is "lab" or "ops")
            {
                revision = AccountTable.Store(revision, new Team(name, id, [.. users]));
                continue;
            }

            users.Add(id);
            revision = AccountTable.Store(
                revision,
                new Account(name, id, id)
                {
                    Home = $"/eos/a/home/{name}",
                    HasOwnGroup = true,
                    PasswordHash = "hash",
                    IsDisabled = chance.Next(4) == 0,
                }
            );
        }

        return Apply(InstanceState.Empty, revision);
    }

    private static TreeEntry Owned(uint uid, uint gid) =>
        new(
            "",
            IsDirectory: true,
            1,
            new(
                new(uid, gid),
                0x1c0,
                default,
                NoOptions
                    .Add(EntryAcl.SysKey, $"u:{uid}:rx,g:{gid}:!w,egroup:70001:r")
                    .Add(PosixAcl.AccessKey, $"u:{uid}:r--,g::---,g:{gid}:r--")
                    .Add(GrantRules.BucketKey, $"AllUsers:READ,{uid}:WRITE")
                    .Add(ObjectAttributes.Origin, new ObjectOrigin(NotificationRule.Copy, uid).Text)
                    .Add(AttributeKeys.ShareOwner, $"{uid}")
                    .Add(RecipientEntries.Key, $"{uid}:{uid}")
                    .Add(
                        BucketPolicy.Key,
                        $$"""{"Sid": "70000", "Principal": {"AWS": ["{{uid}}", "arn:aws:iam::{{uid}}:root"], "CanonicalUser":"arn:aws:iam:::user/{{uid}}"} }"""
                    )
            )
        );

    private static TreeEntry RandomDirectory(Random chance)
    {
        var owner = new Owner(70_000 + (uint)chance.Next(2), 70_000 + (uint)chance.Next(2));
        var attributes = chance.Next(2) == 0 ? NoOptions : NoOptions.Add(EntryAcl.SysKey, $"u:{70_002}:rx");
        if (chance.Next(3) == 0)
            attributes = attributes.Add(RecipientEntries.Key, $"{70_002}:{owner.Uid}");
        return new("", IsDirectory: true, 1, new(owner, (uint)chance.Next(0x200), default, attributes));
    }

    private static bool MayRead(uint uid, TreeEntry directory) =>
        AccessRules.May(
            new Caller(uid, uid),
            MirrorRules.Apply(
                new DirectoryRecord(new(1), default, default, 0, default, NoOptions),
                directory.Properties
            ),
            Intent.Read
        );
}
