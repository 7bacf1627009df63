using System.Collections.Immutable;
using System.Text;
using Eos.Host;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests join tokens and the promotion of joined nodes to voters.</summary>
public sealed class JoinRulesTests
{
    private static readonly JoinRequest Request = new("host2:2552", ["fst"], "attempt");

    [Theory]
    [InlineData("host1:8000")]
    [InlineData("[::1]:8000")]
    public void A_join_token_round_trips_and_is_rejected_if_truncated(string place)
    {
        var token = JoinToken.Create(place);
        Assert.Equal(token, JoinToken.Parse($" {token}\r\n"));
        for (var length = 0; length < $"{token}".Length; length++)
            Assert.Equal(Errno.Invalid, Assert.Throws<EosException>(() => JoinToken.Parse($"{token}"[..length])).Why);
    }

    [Fact]
    public void A_sealed_message_opens_only_if_unmodified_and_with_the_right_key_and_type()
    {
        var key = JoinToken.Create("host1:8000").Key;
        var message = key.Seal(Request);
        Assert.Equal("host2:2552", key.Open<JoinRequest>(message)!.Place);
        Assert.DoesNotContain("host2", Encoding.Latin1.GetString(message), StringComparison.Ordinal);
        Assert.Null(key.Open<JoinGrant>(message));
        Assert.Null(JoinToken.Create("host1:8000").Key.Open<JoinRequest>(message));
        for (var at = 8; at < message.Length; at++)
        {
            Assert.Null(key.Open<JoinRequest>(message[..at]));
            Assert.Null(key.Open<JoinRequest>([.. message[..at], (byte)(message[at] ^ 1), .. message[(at + 1)..]]));
        }
    }

    [Fact]
    public void Candidates_joining_in_any_order_form_the_largest_odd_group_of_up_to_five_voters()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var (voters, joining, lagging) = (random.Next(1, 5), random.Next(0, 7), random.Next(0, 2));
            var members = new Membership(0, [.. Named("voter", voters)], [new MemberId("observer:1")]);
            var upToDate = Named("new", joining).Append(new MemberId("observer:1")).ToHashSet();
            var candidates = ImmutableSortedDictionary<string, string?>.Empty;
            foreach (var comer in Named("new", joining).Concat(Named("slow", lagging)).OrderBy(_ => random.Next()))
            {
                candidates = candidates.Add(comer.Value, VoterRules.New);
                Step(random.Next(3));
            }
            Step(30);

            var possible = Math.Min(5, voters + joining);
            Assert.Equal(
                (seed, Math.Max(voters, possible % 2 == 1 ? possible : possible - 1)),
                (seed, members.Voters.Count)
            );
            Assert.Equal(voters + joining + lagging + 1, members.All.Count());
            Assert.DoesNotContain(members.Voters, voter =>
                voter.Value.StartsWith("slow") || voter.Value == "observer:1"
            );

            void Step(int times)
            {
                for (; times > 0; times--)
                {
                    members = VoterRules.Next(members, candidates!, upToDate, 5) switch
                    {
                        (Change.AddObserver, var one) => members with { Observers = members.Observers.Add(one) },
                        (Change.Promote, var one) => new(0, members.Voters.Add(one), members.Observers.Remove(one)),
                        _ => members,
                    };
                    candidates = VoterRules
                        .Settle(members, candidates)
                        .Where(c => c.Value is not null)
                        .ToImmutableSortedDictionary();
                }
            }
        }
    }

    [Fact]
    public void A_candidate_removed_by_an_administrator_is_not_added_again()
    {
        var alone = Membership.FromVoters(Named("voter", 1));
        var removed = ImmutableSortedDictionary<string, string?>.Empty.Add("gone:1", VoterRules.Added);
        Assert.Null(VoterRules.Next(alone, removed!, new HashSet<MemberId>(), 5));
        Assert.Null(VoterRules.Settle(alone, removed)["gone:1"]);
    }

    private static IEnumerable<MemberId> Named(string host, int count) =>
        Enumerable.Range(1, count).Select(port => new MemberId($"{host}:{port}"));
}
