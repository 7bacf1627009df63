using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Growth;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests that the tables of users, credentials and shares follow each change at a constant cost.</summary>
public sealed class AccountIndexTests
{
    private const uint First = AccountTable.FirstId;

    private static readonly string Digest = new('0', 64);

    [Fact]
    public void Tables_that_follow_changes_equal_those_built_from_all_rows() => Seeds.ForAll(20, random =>
        {
            var state = InstanceState.Empty;
            for (var step = 0; step < 100; step++)
            {
                foreach (var (name, value) in RandomChange(random).Values)
                {
                    var (section, key) = InstanceRows.Split(name);
                    state = state.With(section, key, random.Next(5) == 0 ? null : value);
                }

                var copy = state with
                {
                    Sections = state.Sections.ToList().ToImmutableSortedDictionary(StringComparer.Ordinal),
                };
                Assert.Equal(Describe(copy), Describe(state));
                var used = AccountTable.Of(state).UsedIds;
                var free = Enumerable.Range((int)First, 20).First(id => !used.Contains((uint)id) && id % 3 != 0);
                Assert.Equal((uint)free, AccountTable.Of(state).NextId(id => id % 3 == 0));
            }
        });

    [Fact]
    public void A_node_that_reads_all_rows_again_learns_what_was_removed()
    {
        var rows = ConfigurationTable.Empty.Rows.Add("instance/v/map:/a/", "/b/").Add("s3-key/k", "7 7 0 secret");
        var before = InstanceRows.Read(1, rows);

        var (after, edits) = InstanceRows.Update(before, new(9_000, rows.Remove("s3-key/k")));

        Assert.Equal(new RowEdit(AccountSections.AccessKey, "k", "7 7 0 secret", null), Assert.Single(edits));
        Assert.Equal(
            (1, 0),
            (CredentialTable.Of(before).AccessKeyIds.Count, CredentialTable.Of(after).AccessKeyIds.Count)
        );
        Assert.Equal((9_000ul, 1ul), (after.Version, after.SettingsVersion!.Value));
        Assert.Equal("map:/a/", Assert.Single(before.All).Key);
    }

    [Theory]
    [InlineData(Root, "login begin user1 --credential=CREDENTIAL --id=new# --digest=0")]
    [InlineData(Root, "login begin user1 --credential=CREDENTIAL --id=new# --digest=0 --console")]
    [InlineData(Root, "login bind --subject=subject1")]
    [InlineData(Ann, "password new laptop --id=ID --digest=DIGEST")]
    [InlineData(Ann, "s3 key add --id=new# --secret=DIGEST")]
    [InlineData(Ann, $"share add {Homes}/ann/file# --with=cem")]
    [InlineData(Root, "user disable user#")]
    [InlineData(Root, "user revoke user# --all")]
    [InlineData(Root, "user add new#")]
    public async Task A_change_costs_the_same_with_ten_times_the_users(uint uid, string command)
    {
        var small = await MeasureAsync(300, uid, command);
        var large = await MeasureAsync(3_000, uid, command);

        Assert.Equal((small.Rows, small.RoundTrips), (large.Rows, large.RoundTrips));
        Assert.InRange(large.Bytes, 0, 2 * small.Bytes);
    }

    [Fact]
    public void Removed_users_and_teams_do_not_count_toward_the_limit_of_users()
    {
        var lab = new LabInMemory();
        Store(
            lab,
            Enumerable.Range(0, AccountTable.MaxUsers - 3).Select(UserOf).Aggregate(Revision.None, AccountTable.Store)
        );
        Assert.Equal(Errno.QuotaExceeded, lab.Fails(Root, "user add dan"));
        lab.Run(Root, "team add theory ann");

        Store(lab, AccountTable.Store(Revision.None, UserOf(0) with { IsRemoved = true }));

        lab.Run(Root, "user add dan");
        Assert.Equal(Errno.QuotaExceeded, lab.Fails(Root, "user add eve"));
    }

    private static Account UserOf(int number) =>
        new($"user{number}", 80_000 + (uint)number, 80_000 + (uint)number) { Subject = $"subject{number}" };

    private static void Store(LabInMemory lab, Revision revision) =>
        lab.Eos.Instance.Answer(new InstanceProtocol.Change(lab.Eos.HeadOfAnother().Op, _ => revision), lab.Eos.Now);

    /// <summary>Runs a command twice, with 1 and 2 for <c>#</c>, and measures the second run.</summary>
    private static Task<Cost> MeasureAsync(int size, uint uid, string command)
    {
        var lab = new LabInMemory();
        lab.Put(Ann, $"{Homes}/ann/file1");
        lab.Put(Ann, $"{Homes}/ann/file2");
        Store(lab, Enumerable.Range(0, size).Select(UserOf).Aggregate(Revision.None, AddBelongings));
        Run(1);
        return Cost.MeasureAsync(lab.Eos, () => Task.FromResult(Run(2)));

        object Run(int number) =>
            lab.Run(
                uid,
                command
                    .Replace("#", $"{number}")
                    .Replace("CREDENTIAL", UserOf(1).SubjectId())
                    .Replace("DIGEST", Digest)
                    .Replace("=ID", "=" + $"{number}".PadLeft(Passwords.IdLength, 'f'))
            );
    }

    private static Revision AddBelongings(Revision revision, Account user)
    {
        var (uid, id) = (user.Uid, user.Name);
        var share = new Share(id, uid, new(IsFile: false, uid), ShareKind.User, uid + 1, false, 0);
        return AccountTable
            .Store(AccountTable.Store(revision, user), id, new StoredLogin(uid, uid, Digest, 0, uint.MaxValue, ""))
            .And(Lineage.OriginSection, CredentialIds.Login + id, Lineage.OfUser(uid))
            .And(PasswordRow.Section, id, new PasswordRow(uid, uid, Digest, 0, "laptop").Write())
            .And(ConsoleSession.Section, id, new ConsoleSession(uid, uid, uint.MaxValue, Digest).Write())
            .And(ShareTable.Section, id, share.Write())
            .AndRow(InstanceRows.AccessKeys + id, $"{uid} {uid} 0 {Digest}");
    }

    private static Revision RandomChange(Random random)
    {
        var (id, key, time) = (Id(), $"{random.Next(5)}", random.Next(3));
        var share = new Share(key, Id(), new(IsFile: false, Id()), ShareKind.User, Id(), false, time);
        return random.Next(7) switch
        {
            0 => AccountTable.Store(
                Revision.None,
                new Account($"n{Id()}", id, Id())
                {
                    IsRemoved = time == 0,
                    HasOwnGroup = time == 1,
                    Email = key,
                }
            ),
            1 => AccountTable.Store(Revision.None, new Team($"n{Id()}", id, [Id(), Id()]) { IsRemoved = time == 0 }),
            2 => AccountTable.Store(Revision.None, key, new StoredLogin(id, id, "", 0, time, "")),
            3 => Revision.Set(Lineage.OriginSection, key, $"{Id()} {Id()}"),
            4 => Revision.Set(ConsoleSession.Section, $"{Id()}-{key}", new ConsoleSession(id, id, time, "x").Write()),
            5 => Revision.Set(AccountSections.Reserved, $"{id}", "restore"),
            _ => Revision.Set(ShareTable.Section, key, share.Write()).And(ShareTable.LeftSection, key, $"{Id()}"),
        };

        uint Id() => First + (uint)random.Next(8);
    }

    private static string Describe(InstanceState state)
    {
        var (accounts, credentials, shares) = (AccountTable.Of(state), CredentialTable.Of(state), ShareTable.Of(state));
        var now = Instant.Epoch + TimeSpan.FromSeconds(1);
        var ids = Enumerable.Range((int)First, 8).Select(id => (uint)id).ToList();
        return string.Join(
            '\n',
            Join(accounts.Users),
            Join(accounts.UsedIds),
            Join(accounts.UsersOfEmail("1")),
            Join(ids.Select(id => (accounts.GroupName(id), accounts.WasUsed($"n{id}"), Join(accounts.TeamsOf(id))))),
            Join(credentials.LoginIds.All),
            Join(credentials.Derived.All),
            Join(credentials.Families.All),
            Join(credentials.ExpiredLogins(now)),
            Join(credentials.SessionsEndedBy(1)),
            Join(ids.SelectMany(id => shares.OwnedBy(id).Concat(shares.ReceivedBy(ShareKind.User, id)))),
            Join(shares.Obsolete(now).Select(share => share.Id).Order(StringComparer.Ordinal)),
            Join(shares.LeftBy.All)
        );

        static string Join<T>(IEnumerable<T> items) => string.Join(' ', items);
    }
}
