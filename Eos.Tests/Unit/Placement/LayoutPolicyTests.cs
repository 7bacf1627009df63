using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class LayoutPolicyTests
{
    private static readonly LayoutChoice Default = new(LayoutType.Plain, 1, ChecksumType.Adler32, 0, "default");

    private static LayoutChoice ChooseLayout(ChecksumType? wanted, params (string, string)[] attributes)
    {
        var (choice, refusal) = LayoutPolicy.FindSpace(
            Question(attributes) with
            {
                Asked = wanted is { } sum ? ParseOptions(("eos.layout.checksum", sum.Name())) : RequestOptions.None,
            }
        );
        Assert.Null(refusal);
        return choice;
    }

    private static Refusal Refused(params (string, string)[] attributes) =>
        LayoutPolicy.FindSpace(Question(attributes)).Refusal!;

    private static LayoutQuestion Question(params (string, string)[] attributes) =>
        new(
            Default,
            RequestOptions.None,
            attributes.ToDictionary(a => a.Item1, a => a.Item2),
            ImmutableDictionary<string, SpaceFacts>.Empty,
            MayPass: false
        );

    private static RequestOptions ParseOptions(params (string, string)[] query)
    {
        var (options, refusal) = RequestOptions.Parse(query.Select(q => KeyValuePair.Create(q.Item1, q.Item2)));
        Assert.Null(refusal);
        return options;
    }

    private static SpaceFacts Space(params (string, string)[] policies) =>
        new(policies.ToImmutableDictionary(p => p.Item1, p => p.Item2), IsFull: false, Takes: true);

    private static LayoutQuestion With(LayoutQuestion q, string space, SpaceFacts facts) =>
        q with
        {
            Spaces = q.Spaces.SetItem(space, facts),
        };

    [Fact]
    public void Without_attributes_the_instance_default_applies_and_the_client_picks_the_checksum()
    {
        Assert.Equal(Default, ChooseLayout(null));
        Assert.Equal(ChecksumType.Md5, ChooseLayout(ChecksumType.Md5).Checksum);
    }

    [Fact]
    public void The_default_replica_attributes_produce_the_same_layout_id_as_EOS()
    {
        var choice = ChooseLayout(
            ChecksumType.Md5,
            ("sys.forced.blocksize", "4k"),
            ("sys.forced.checksum", "adler"),
            ("sys.forced.layout", "replica"),
            ("sys.forced.nstripes", "2"),
            ("sys.forced.space", "spare")
        );
        Assert.Equal(("00100112", "spare"), (choice.Layout.ToString(), choice.Space));
    }

    [Theory]
    [InlineData("raid5", "10640462")]
    [InlineData("raiddp", "20640532")]
    [InlineData("raid6", "20640542")]
    [InlineData("archive", "30640722")]
    [InlineData("qrain", "40640b52")]
    [InlineData("rs:8+3", "30640af2")]
    public void Erasure_coded_layouts_have_the_same_layout_ids_as_in_EOS(string layout, string id)
    {
        var choice = ChooseLayout(
            null,
            ("sys.forced.blocksize", "1M"),
            ("sys.forced.checksum", "adler"),
            ("sys.forced.layout", layout)
        );
        Assert.Equal((id, layout), (choice.Layout.ToString(), choice.Layout.TypeName));
        Assert.Null(CodedLayout.Against(choice.Layout));
    }

    [Fact]
    public void The_number_of_stripes_can_be_set_within_the_EOS_limits()
    {
        var ten = ChooseLayout(null, ("sys.forced.layout", "raid6"), ("sys.forced.nstripes", "10")).Layout;
        Assert.Equal((10, 8), (ten.Stripes, ten.Needed));
        Assert.Equal(
            (150UL, 100UL),
            (ChooseLayout(null, ("sys.forced.layout", "raid6")).Layout.PhysicalOf(100), ten.LogicalOf(125))
        );
        foreach (var wrong in (string[])["2", "4"])
            Assert.Equal(Errno.Invalid, Refused(("sys.forced.layout", "raid6"), ("sys.forced.nstripes", wrong)).Why);
        foreach (var wrong in (string[])["rs:8", "rs:0+1", "rs:1+0", "rs:4+8", "rs:14+3", "raid7"])
            Assert.Equal(Errno.NotSupported, Refused(("sys.forced.layout", wrong)).Why);
        Assert.Equal(11, ChooseLayout(null, ("sys.forced.layout", "rs:8+3"), ("sys.forced.nstripes", "2")).Stripes);
    }

    [Fact]
    public void The_replica_layout_defaults_to_two_copies_and_plain_always_has_one()
    {
        Assert.Equal(2, ChooseLayout(null, ("sys.forced.layout", "replica")).Stripes);
        Assert.Equal(3, ChooseLayout(null, ("sys.forced.nstripes", "3"), ("sys.forced.layout", "replica")).Stripes);
        Assert.Equal(1, ChooseLayout(null, ("sys.forced.layout", "plain"), ("sys.forced.nstripes", "3")).Stripes);
        var three = LayoutPolicy.FindSpace(
            Question(("sys.forced.layout", "replica")) with
            {
                Usual = Default with { Type = LayoutType.Replica, Stripes = 3 },
            }
        );
        Assert.Equal(3, three.Choice.Stripes);
    }

    [Fact]
    public void User_attributes_override_sys_attributes_unless_nouserlayout_is_set()
    {
        Assert.Equal(
            4,
            ChooseLayout(
                null,
                ("sys.forced.layout", "replica"),
                ("sys.forced.nstripes", "2"),
                ("user.forced.nstripes", "4")
            ).Stripes
        );
        Assert.Equal(
            2,
            ChooseLayout(
                null,
                ("sys.forced.layout", "replica"),
                ("user.forced.nstripes", "4"),
                ("sys.forced.nouserlayout", "1")
            ).Stripes
        );
    }

    [Fact]
    public void Invalid_layout_attributes_are_rejected()
    {
        Assert.Equal(Errno.NotSupported, Refused(("sys.forced.layout", "mirror")).Why);
        Assert.Equal(Errno.Invalid, Refused(("sys.forced.nstripes", "17")).Why);
        Assert.Equal(Errno.Invalid, Refused(("sys.forced.nstripes", "0")).Why);
        Assert.Equal(Errno.Invalid, Refused(("sys.forced.checksum", "adler33")).Why);
        Assert.Equal(Errno.Invalid, Refused(("sys.forced.blocksize", "5k")).Why);
        Assert.Equal(Errno.Invalid, LayoutPolicy.Check("user.forced.nstripes", "x")!.Why);
        Assert.Null(LayoutPolicy.Check("user.tag", "x"));
    }

    [Fact]
    public void A_space_policy_overrides_the_client_and_directory_attributes_override_both()
    {
        var asked = Question() with
        {
            Asked = ParseOptions(
                ("eos.layout.type", "replica"),
                ("eos.layout.nstripes", "4"),
                ("eos.layout.checksum", "md5")
            ),
        };
        Assert.Equal((LayoutType.Replica, 4, ChecksumType.Md5), Summarize(asked));
        var policy = With(asked, "default", Space(("nstripes", "3"), ("checksum", "sha")));
        Assert.Equal((LayoutType.Replica, 3, ChecksumType.Sha1), Summarize(policy));
        var directory = policy with
        {
            Attributes = new Dictionary<string, string>
            {
                ["sys.forced.nstripes"] = "2",
                ["user.forced.checksum"] = "crc32",
            },
        };
        Assert.Equal((LayoutType.Replica, 2, ChecksumType.Crc32), Summarize(directory));
        Assert.Equal(
            (LayoutType.Replica, 2, ChecksumType.Md5),
            Summarize(
                directory with
                {
                    Asked = ParseOptions(
                        ("eos.layout.checksum", "md5"),
                        ("eos.layout.type", "replica"),
                        ("eos.checksum.noforce", "1")
                    ),
                }
            )
        );
        var root = directory with { Asked = asked.Asked with { NoForce = true }, MayPass = true };
        Assert.Equal((LayoutType.Replica, 4, ChecksumType.Md5), Summarize(root));
        Assert.Equal((LayoutType.Replica, 2, ChecksumType.Crc32), Summarize(root with { MayPass = false }));
    }

    [Fact]
    public void The_policy_of_the_selected_space_overrides_that_of_the_default_space()
    {
        var both = With(
            With(Question(), "default", Space(("layout", "replica"), ("nstripes", "3"))),
            "other",
            Space(("nstripes", "4"))
        );
        Assert.Equal(
            (LayoutType.Replica, 4, ChecksumType.Adler32),
            Summarize(both with { Asked = ParseOptions(("eos.space", "other")) })
        );
        Assert.Equal((LayoutType.Replica, 3, ChecksumType.Adler32), Summarize(both));
    }

    [Fact]
    public void The_directory_overrides_the_space_of_the_client_which_overrides_the_default_policy()
    {
        var q = With(With(With(Question(), "default", Space(("space", "first"))), "first", Space()), "second", Space());
        Assert.Equal("first", LayoutPolicy.FindSpace(q).Choice.Space);
        Assert.Equal(
            "second",
            LayoutPolicy.FindSpace(q with { Asked = ParseOptions(("eos.space", "second")) }).Choice.Space
        );
        Assert.Equal(
            "default",
            LayoutPolicy
                .FindSpace(
                    q with
                    {
                        Attributes = new Dictionary<string, string> { ["sys.forced.space"] = "default" },
                        Asked = ParseOptions(("eos.space", "second")),
                    }
                )
                .Choice.Space
        );
    }

    [Fact]
    public void A_full_space_is_rejected_unless_it_has_an_alternative_or_the_caller_is_a_sudoer()
    {
        var full = With(With(Question(), "default", Space() with { IsFull = true }), "other", Space());
        Assert.Equal(Errno.NoSpace, LayoutPolicy.FindSpace(full).Refusal!.Why);
        Assert.Equal("default", LayoutPolicy.FindSpace(full with { MayPass = true }).Choice.Space);
        Assert.Null(LayoutPolicy.FindSpace(full with { MayPass = true }).Refusal);
        var helped = With(full, "default", Space(("altspaces", "nowhere, other")) with { IsFull = true });
        Assert.Equal(
            ("other", null),
            (LayoutPolicy.FindSpace(helped).Choice.Space, LayoutPolicy.FindSpace(helped).Refusal)
        );
        var empty = With(
            With(Question(), "default", Space()),
            "nothing",
            Space(("altspaces", "default")) with
            {
                Takes = false,
            }
        );
        Assert.Equal(
            "default",
            LayoutPolicy.FindSpace(empty with { Asked = ParseOptions(("eos.space", "nothing")) }).Choice.Space
        );
    }

    [Fact]
    public void Directory_attributes_override_the_client_for_group_placement_and_booking_size()
    {
        var asked = Question() with
        {
            Asked = ParseOptions(
                ("eos.group", "3"),
                ("eos.placementpolicy", "gathered:site1"),
                ("eos.bookingsize", "7")
            ),
        };
        var choice = LayoutPolicy.FindSpace(asked).Choice;
        Assert.Equal(
            ("3", new PlacementPolicy(PlacementKind.Gathered, "site1"), 7ul),
            (choice.Group, choice.Placement, choice.Booking)
        );
        var forced = LayoutPolicy
            .FindSpace(
                asked with
                {
                    Attributes = new Dictionary<string, string>
                    {
                        ["sys.forced.group"] = "default.1",
                        ["sys.forced.placementpolicy"] = "scattered",
                        ["sys.forced.bookingsize"] = "9",
                    },
                }
            )
            .Choice;
        Assert.Equal(("default.1", PlacementPolicy.Scattered, 9ul), (forced.Group, forced.Placement, forced.Booking));
        Assert.Equal(Errno.Invalid, LayoutPolicy.Check("sys.forced.placementpolicy", "hybrid")!.Why);
        Assert.Null(LayoutPolicy.Check("user.forced.placementpolicy", "hybrid:site1::rack2"));
        Assert.Equal(
            Errno.Invalid,
            RequestOptions.Parse([KeyValuePair.Create("eos.bookingsize", "much")]).Refusal!.Why
        );
        KeyValuePair<string, string>[] contradiction = [new("cks.value", "1"), new("eos.checksum", "2")];
        Assert.Equal(Errno.Invalid, RequestOptions.Parse(contradiction).Refusal!.Why);
        Assert.Null(RequestOptions.ParseToRead(contradiction).Refusal);
    }

    private static (LayoutType, int, ChecksumType) Summarize(LayoutQuestion q)
    {
        var (choice, refusal) = LayoutPolicy.FindSpace(q);
        Assert.Null(refusal);
        return (choice.Type, choice.Stripes, choice.Checksum);
    }
}
