using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

public sealed class AccountSummaryDeltaTests
{
    [Fact]
    public void A_summary_with_its_delta_undoes_a_restore_as_a_new_summary_does() => Seeds.ForAll(50, random =>
        {
            var state = InstanceState.Empty.With(DigestKey.Section, "current", "key");
            List<InstanceState> backups = [];
            var summary = AccountSummary.Of(state, "first", Instant.Epoch);
            var delta = AccountSummaryDelta.EmptyFor(summary);
            for (var second = 1; second <= 60; second++)
            {
                var now = Instant.Epoch + TimeSpan.FromSeconds(second);
                var edits = state.EditsFor(
                    from row in AnyChange(random, state, second).Values
                    let name = InstanceRows.Split(row.Key)
                    select (name.Section, name.Key, row.Value)
                );
                state = state.With(edits) with { Changes = state.Changes + 1 };
                backups.Add(state);
                delta = delta.With(edits, state, summary);
                var current = AccountSummary.Of(state, "first", now);
                if (random.Next(15) == 0)
                {
                    Assert.Same(current, delta.ApplyTo(current));
                    summary = current;
                    delta = AccountSummaryDelta.EmptyFor(summary);
                }

                var stored = AccountSummaryDelta
                    .Decode(delta.Encode())!
                    .ApplyTo(AccountSummary.Decode(summary.Encode())!);
                var backup = backups[random.Next(backups.Count)];
                Assert.Equal(current.ReapplyTo(backup).Values, stored.ReapplyTo(backup).Values);
                Assert.Equal(current.Entitlements!.Order(), stored.Entitlements!.Order());
                Assert.Equal(current.Revoked.OrderBy(row => row.Key), stored.Revoked.OrderBy(row => row.Key));
            }
        });

    [Fact]
    public void A_summary_is_written_again_after_a_hundredth_of_it_has_changed()
    {
        var summary = new AccountSummary("first", 1, [.. Enumerable.Range(0, 200).Select(id => (uint)id)], []);
        var delta = AccountSummaryDelta.EmptyFor(summary);
        delta = delta with { Ids = delta.Ids.Add(1, true).Add(2, true) };

        Assert.False(delta.IsTooLargeFor(summary));
        Assert.True((delta with { Ids = delta.Ids.Add(3, true) }).IsTooLargeFor(summary));
    }

    private static Revision AnyChange(Random random, InstanceState state, int second)
    {
        var uid = AccountTable.FirstId + (uint)random.Next(8);
        if (random.Next(5) == 0)
            return Revision.None.And(Lineage.RevokedSection, $"token:{uid}", random.Next(2) == 0 ? $"{uid}" : null);
        if (random.Next(2) == 0)
            return AccountTable.Store(
                Revision.None,
                new Account($"user{uid}", uid, uid)
                {
                    PasswordHash = $"{random.Next(3)}",
                    IsDisabled = random.Next(2) == 0,
                    FollowedSubject = random.Next(2) == 0 ? $"issuer#{uid}" : null,
                    Suspension = (Suspension)random.Next(3),
                }
            );

        var share = new Share($"s{random.Next(5)}", uid, default, ShareKind.Link, 0, false, 0) { Created = second };
        var isRemoved = state[ShareTable.Section, share.Id] is not null && random.Next(2) == 0;
        return Revision.None.And(ShareTable.Section, share.Id, isRemoved ? null : share.Write());
    }
}
