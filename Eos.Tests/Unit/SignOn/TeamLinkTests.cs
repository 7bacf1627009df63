using Eos.Identity;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;
using static Eos.Tests.Unit.SignOn.SignOnLab;

namespace Eos.Tests.Unit.SignOn;

/// <summary>Tests teams whose members follow groups of the provider.</summary>
public sealed class TeamLinkTests
{
    private const string Plan = $"{Lab}/plan";

    private readonly SignOnLab _lab = new();

    public TeamLinkTests()
    {
        _lab.Admin("team link lab physics;/a/b");
        _lab.Users.Put(Ann, Plan);
    }

    [Fact]
    public void Membership_follows_every_sign_on_whose_groups_are_known()
    {
        Assert.True(ReadsAfter("staff physics"));
        Assert.True(ReadsAfterUnknownGroups());
        Assert.False(ReadsAfter("staff"));
        Assert.False(ReadsAfterUnknownGroups());
        Assert.True(ReadsAfter("staff /a/b"));
        Assert.Equal("physics;/a/b", _lab.Admin("team ls").Records[0]["groups"]);
    }

    [Fact]
    public void A_team_that_is_linked_to_the_new_name_of_its_group_keeps_its_members()
    {
        var mia = _lab.SignOn(Person("mia", "staff physics"));

        _lab.Admin("team link lab natural-philosophy");

        Assert.True(_lab.Users.Reads(mia.Uid, Plan));
        Assert.True(ReadsAfter("staff natural-philosophy"));
        Assert.False(ReadsAfter("staff physics"));
    }

    [Fact]
    public void A_share_from_an_earlier_membership_does_not_return_with_its_owner()
    {
        var mia = _lab.SignOn(Person("mia", "staff physics"));
        _lab.Users.Mkdir(mia.Uid, $"{Lab}/hers");
        _lab.Users.Put(mia.Uid, $"{Lab}/hers/file");
        _lab.Users.Run(mia.Uid, $"share add {Lab}/hers --with=cem");
        Assert.True(_lab.Users.Reads(Cem, $"{Lab}/hers/file"));

        Assert.False(ReadsAfter("staff"));
        Assert.True(ReadsAfter("staff physics"));

        Assert.False(_lab.Users.Reads(Cem, $"{Lab}/hers/file"));
    }

    [Fact]
    public void A_removed_team_gets_no_members()
    {
        _lab.Admin("team rm lab");

        Assert.False(ReadsAfter("staff physics"));
        Assert.Empty(SignOnTable.Of(_lab.State).Links);
    }

    [Fact]
    public void The_members_are_those_added_by_hand_and_those_last_seen_in_the_group() => Seeds.ForAll(20, random =>
        {
            var lab = new SignOnLab();
            string[] people = ["mia", "noa", "oli"];
            Array.ForEach(people, name => lab.SignOn(Person(name)));
            HashSet<string> byHand = ["ann", "bob"],
                byGroup = [];
            var isLinked = false;
            for (var step = 0; step < 40; step++)
            {
                var name = people[random.Next(people.Length)];
                switch (random.Next(8))
                {
                    case 0:
                        lab.Admin($"team join lab {name}");
                        byHand.Add(name);
                        break;
                    case 1:
                        lab.Admin($"team leave lab {name}");
                        byHand.Remove(name);
                        byGroup.Remove(name);
                        break;
                    case 2:
                        lab.Admin(isLinked ? "team unlink lab" : "team link lab physics");
                        isLinked = !isLinked;
                        byGroup.Clear();
                        break;
                    case 3:
                        lab.SignOn(Person(name, groups: null) with { Problem = GroupsProblem.Omitted });
                        break;
                    case 4 or 5:
                        lab.SignOn(Person(name));
                        byGroup.Remove(name);
                        break;
                    default:
                        lab.SignOn(Person(name, "staff physics"));
                        if (isLinked)
                            byGroup.Add(name);
                        break;
                }

                var members = lab.Accounts.Team("lab")!.Members.Select(uid => lab.Accounts.User(uid)!.Name);
                Assert.Equal(byHand.Union(byGroup).Order(), members.Order());
            }
        });

    private bool ReadsAfterUnknownGroups() =>
        _lab.Users.Reads(_lab.SignOn(Person("mia", groups: null) with { Problem = GroupsProblem.Omitted }).Uid, Plan);

    private bool ReadsAfter(string groups) => _lab.Users.Reads(_lab.SignOn(Person("mia", groups)).Uid, Plan);
}
