using System.Collections.Immutable;
using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

public sealed class RestoredAccountTests
{
    private static readonly Account Ann = new("ann", AccountTable.FirstId, AccountTable.FirstId);

    [Fact]
    public void A_backup_on_the_data_disks_keeps_users_but_none_of_their_credentials()
    {
        var user = Ann with { PasswordHash = "secret", Invitation = "secret", Subject = "secret", Email = "secret" };
        var revision = AccountTable
            .Store(AccountTable.Store(Revision.None, user), "id", new StoredLogin(Ann.Uid, Ann.Gid, "secret", 0, 1, ""))
            .And(Lineage.OriginSection, "login:id", "account:secret")
            .And("account-webhook-token", "hook", "secret")
            .AndRow($"issued-token/{Ann.Uid}/token:1", "secret");

        var kept = InstanceRows
            .Write(InstanceState.Empty, revision, default, default, keep: 10)
            .Select(row => (row.Key, Value: SecretRows.Redact(row.Key, row.Value!)))
            .Where(row => row.Value is not null)
            .ToImmutableSortedDictionary(row => row.Key, row => row.Value!);

        Assert.DoesNotContain(kept.Values, value => value.Contains("secret", StringComparison.Ordinal));
        Assert.Equal(Ann, AccountTable.Of(InstanceRows.Read(1, kept)).User("ann"));
    }

    [Fact]
    public void After_any_restores_no_id_is_assigned_twice_and_no_removed_user_is_active() => Seeds.ForAll(50, random =>
        {
            var state = InstanceState.Empty;
            var cluster = "first";
            List<InstanceState> backups = [state];
            HashSet<uint> assigned = [],
                removed = [];
            for (var step = 0; step < 60; step++)
            {
                var id = AccountTable.Of(state).NextId(_ => false);
                Assert.DoesNotContain(id, assigned);
                Assert.DoesNotContain(AccountTable.Of(state).Users, user =>
                    !user.IsDisabled && removed.Contains(user.Uid)
                );
                switch (random.Next(6))
                {
                    case 0 or 1:
                        state = Apply(state, AccountTable.Store(Revision.None, new Account($"user{id}", id, id)));
                        assigned.Add(id);
                        break;
                    case 2:
                        state = Apply(state, AccountTable.Store(Revision.None, new Team($"team{id}", id, [])));
                        assigned.Add(id);
                        break;
                    case 3 when AccountTable.Of(state).Users.FirstOrDefault() is { } user:
                        state = Apply(state, AccountTable.Store(Revision.None, user with { IsRemoved = true }));
                        removed.Add(user.Uid);
                        break;
                    case 4:
                        backups.Add(state);
                        break;
                    default:
                        var summary = AccountSummary.Decode(AccountSummary.Of(state, cluster, default).Encode())!;
                        cluster = $"restore-{step}";
                        state = backups[random.Next(backups.Count)];
                        state = Apply(state, summary.ReapplyTo(state));
                        break;
                }
            }
        });

    [Fact]
    public void Ids_states_and_shares_are_recorded_only_after_a_change_that_a_restore_must_not_undo()
    {
        var old = new Share("old", Ann.Uid, default, ShareKind.Link, 0, false, 0);
        var state = Apply(InstanceState.Empty, AccountTable.Store(ShareRow(old), Ann));
        var summary = AccountSummary.Of(state, "dev", default);
        var newer = old with { Id = "new", Created = 1 };

        Assert.True(Survives(AccountTable.Store(Revision.None, Ann with { PasswordHash = "new" })));
        Assert.True(Survives(ShareRow(newer)));
        Assert.False(Survives(ShareRow(newer with { Created = 0 })));
        Assert.False(Survives(ShareRow(old with { IsWritable = true })));
        Assert.False(Survives(Revision.Remove(ShareTable.Section, old.Id)));
        Assert.False(Survives(AccountTable.Store(Revision.None, Ann with { IsDisabled = true })));
        summary = summary with { Shares = [] };
        Assert.False(Survives(ShareRow(newer)));

        static Revision ShareRow(Share share) => Revision.Set(ShareTable.Section, share.Id, share.Write());

        bool Survives(Revision revision) =>
            summary.Survives(
                from row in revision.Values
                let name = InstanceRows.Split(row.Key)
                select new RowEdit(name.Section, name.Key, state[name.Section, name.Key], row.Value)
            );
    }

    [Fact]
    public void A_restore_leaves_active_users_enabled()
    {
        var state = Apply(InstanceState.Empty, AccountTable.Store(Revision.None, Ann));
        Assert.Empty(AccountSummary.Of(state, "dev", default).ReapplyTo(state).Values);
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"Ids":null,"Disabled":[]}""")]
    public void A_damaged_summary_is_ignored(string text) =>
        Assert.Null(AccountSummary.Decode(System.Text.Encoding.UTF8.GetBytes(text)));

    private static InstanceState Apply(InstanceState state, Revision revision) =>
        revision.Values.Aggregate(state with { Changes = state.Changes + 1 }, (next, value) =>
        {
            var (section, key) = InstanceRows.Split(value.Key);
            return next.With(section, key, value.Value);
        });
}
