using System.Collections.Immutable;
using Eos.Master;

namespace Eos.Tests.Unit.Master;

public sealed class CutRulesTests
{
    private static readonly Incarnation A = new("a:1", 1),
        B = new("b:1", 2),
        C = new("c:1", 3),
        D = new("d:1", 4),
        E = new("e:1", 5);
    private static readonly ImmutableHashSet<Incarnation> All = [A, B, C, D, E];

    private static ClusterRoll Roll(IEnumerable<Incarnation> members, params Cut[] cuts)
    {
        var values = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        values["cluster.founded"] = "7";
        foreach (var m in members)
            values[$"cluster.member.{m.Place}"] = new Enrolment(m, 7, "qdb", m.Place).ToString();
        foreach (var from in cuts.GroupBy(cut => cut.From))
            values[$"cluster.cut.{from.Key.Place}"] = Cut.Text(from.Key, from.Select(cut => cut.To));
        return ClusterRoll.FromValues(9, values.ToImmutable());
    }

    [Fact]
    public void No_node_leaves_while_all_nodes_can_reach_each_other() =>
        Assert.Null(CutRules.Leaver(Roll(All), All, A));

    [Fact]
    public void The_last_by_name_of_two_disconnected_nodes_leaves_whichever_reports_the_cut()
    {
        Assert.Equal(B, CutRules.Leaver(Roll(All, new Cut(A, B)), All, C));
        Assert.Equal(B, CutRules.Leaver(Roll(All, new Cut(B, A)), All, C));
        Assert.Equal(B, CutRules.Leaver(Roll(All, new Cut(A, B), new Cut(B, A)), All, null));
    }

    [Fact]
    public void The_master_stays_and_the_node_disconnected_from_it_leaves() =>
        Assert.Equal(A, CutRules.Leaver(Roll(All, new Cut(A, B)), All, B));

    [Fact]
    public void The_node_with_the_most_cut_links_leaves_even_if_it_is_the_master() =>
        Assert.Equal(A, CutRules.Leaver(Roll(All, new Cut(A, D), new Cut(E, A), new Cut(B, A)), All, A));

    [Fact]
    public void An_unenrolled_node_leaves_before_an_enrolled_member() =>
        Assert.Equal(A, CutRules.Leaver(Roll([B, C], new Cut(B, A), new Cut(B, C)), All, null));

    [Fact]
    public void A_cut_link_to_a_node_without_a_session_is_ignored() =>
        Assert.Null(CutRules.Leaver(Roll(All, new Cut(A, B)), All.Remove(B), null));

    [Fact]
    public void Once_a_node_has_announced_that_it_leaves_its_disconnected_peer_stays()
    {
        var roll = Roll(All, new Cut(A, B), new Cut(C, D));
        Assert.Equal(D, CutRules.Leaver(roll, All, null));
        Assert.Equal(B, CutRules.Leaver(roll with { Leavers = [D] }, All, null));
        Assert.Null(CutRules.Leaver(roll with { Leavers = [D, B] }, All, null));
    }

    [Fact]
    public void Cut_links_round_trip_through_their_stored_text()
    {
        Assert.Equal(new[] { new Cut(A, B), new Cut(A, C) }, Roll(All, new Cut(A, C), new Cut(A, B)).Cuts.ToArray());
        Assert.Empty(Cut.Parse("a:1", "no number"));
    }

    [Fact]
    public void A_cut_reported_by_an_earlier_incarnation_is_ignored() =>
        Assert.Null(CutRules.Leaver(Roll(All, new Cut(A with { Uid = 99 }, B)), All, null));

    [Fact]
    public void A_node_is_unresponsive_after_a_number_of_unanswered_polls()
    {
        var contacts = Contacts.None.Ask(["a", "b"]).Hear("a");
        Assert.True(contacts.Answers("a", 2));
        Assert.False(contacts.Answers("b", 2));
        contacts = contacts.Ask(["a", "b"]).Ask(["a", "b"]);
        Assert.False(contacts.Answers("a", 2));
        Assert.True(contacts.IsSilent("a", 2));
        Assert.True(contacts.Hear("a").Answers("a", 2));
        Assert.False(contacts.Ask(["b"]).IsSilent("a", 2));
    }
}
