using Amazon.S3.Model;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests how an import translates permissions, histories and settings.</summary>
public sealed class ImportMappingTests
{
    private static readonly OwnerMap Owners = OwnerMap.Parse([
        "user 1 11",
        "group 2 22",
        "principal ann 33",
        "egroup lab 44",
    ]);

    private readonly List<string> _dropped = [];

    [Theory]
    [InlineData("u:1:rw,g:2:!d,egroup:lab:rx", "u:11:rw,g:22:!d,g:44:rx", "755", "")]
    [InlineData("u:1:rw,u:5:r,k:key:r", "u:11:rw", "755", Omissions.Grants)]
    [InlineData("z:rx!d", "z:!d", "755", Omissions.PublicGrants)]
    [InlineData("u:1:rw!d,egroup:guests:!r", "u:11:!d", "700", Omissions.Denials)]
    [InlineData("u:1:r?,g:2:r", "g:22:r", "755", Omissions.Grants)]
    [InlineData("u:5:wo", null, "700", Omissions.Denials)]
    public void An_ACL_gives_access_only_to_mapped_ids(string acl, string? mapped, string mode, string kind)
    {
        var entry = MapDirectory("755", new(1, 2), "sys.acl", acl);

        Assert.Equal((mapped, Modes.Parse(mode)), (entry.Attributes.GetValueOrDefault("sys.acl"), entry.Mode));
        Assert.Equal(kind, string.Concat(_dropped.Distinct()));
    }

    [Theory]
    [InlineData("770", "700")]
    [InlineData("775", "755")]
    [InlineData("705", "700")]
    public void An_unmapped_owner_becomes_root_and_its_group_gains_nothing(string mode, string mapped)
    {
        var entry = MapDirectory(mode, new(5, 6), "sys.lru.expire.empty", "1d");

        Assert.Equal((default(Api.Owner), Modes.Parse(mapped)), (entry.Owner, entry.Mode));
        Assert.Empty(entry.Attributes);
    }

    [Theory]
    [InlineData("Allow:ann Allow:bob", false, "Allow:user/33")]
    [InlineData("Allow:* Deny:*", false, "Deny:*")]
    [InlineData("Allow:*", true, "Allow:*")]
    [InlineData("Allow:ann Allow:* Deny:bob Deny:ann", true, "Deny:user/33")]
    public void A_policy_gives_access_only_to_mapped_principals(string statements, bool widens, string expected)
    {
        var items = statements
            .Split(' ')
            .Select(text => text.Split(':'))
            .Select(one =>
                $$"""{"Effect": "{{one[0]}}", "Principal": {"AWS": "{{one[1]}}"}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::old/*"}"""
            );

        var policy = new BucketAccessMap(Owners, widens).MapPolicy(
            $$"""{"Statement": [{{string.Join(',', items)}}]}""",
            "old",
            "new",
            Drop
        );

        var kept = Assert.Single(PolicyParser.Parse(policy, "new").Statements);
        Assert.Equal(expected, $"{(kept.Allows ? "Allow" : "Deny")}:{Assert.Single(kept.Principals.Values)}");
    }

    [Fact]
    public void Lifecycle_rules_keep_their_filter_and_are_disabled()
    {
        var filter = new LifecycleFilter
        {
            LifecycleFilterPredicate = new LifecyclePrefixPredicate { Prefix = "tmp/" },
        };
        List<LifecycleRule> rules =
        [
            new()
            {
                Id = "a",
                Status = "Enabled",
                Filter = filter,
                Expiration = new() { Days = 3 },
            },
            new()
            {
                Id = "only transitions",
                Status = "Enabled",
                Transitions = [new() { Days = 1 }],
            },
        ];

        var text = LifecycleXml.Convert(rules, Drop);

        Assert.Empty(ExpiryRule.ParseStored(text).Rules);
        var enabled = Assert.Single(ExpiryRule.ParseStored(text.Replace("Disabled", "Enabled")).Rules);
        Assert.Equal(("tmp/", 3L), (enabled.Prefix, enabled.Days));
        Assert.Equal(["lifecycle rules"], _dropped);
    }

    [Theory]
    [InlineData("abc", "", "", "abc", false)]
    [InlineData("abc", "ba", "", "c", false)]
    [InlineData("abc", "b", "a", "c", false)]
    [InlineData("bc", "cba", "", "", false)]
    [InlineData("ab", "cba", "", "", true)]
    public void Missing_versions_are_only_appended(
        string source,
        string copies,
        string skipped,
        string appended,
        bool conflicts
    )
    {
        var plan = HistoryPlan.For(VersionsOf(source), VersionsOf(copies));

        Assert.Equal(VersionsOf(skipped), plan.Skipped);
        Assert.Equal(VersionsOf(appended), plan.Appended);
        Assert.Equal(conflicts, plan.Conflict is not null);

        static List<SourceVersion> VersionsOf(string ids) =>
            [.. ids.Select(id => new SourceVersion("k", $"{id}", false, 1, default))];
    }

    [Theory]
    [InlineData("null", 1, "null", 2, true)]
    [InlineData("null", 2, "null", 1, false)]
    [InlineData("a", 1, "b", 2, true)]
    [InlineData("a", 2, "b", 1, false)]
    [InlineData("null", 1, "b", 2, true)]
    [InlineData("a", 1, "null", 2, true)]
    public void An_object_never_replaces_a_newer_copy(string id, long time, string copyId, long copy, bool conflicts)
    {
        var plan = HistoryPlan.For([new("k", id, false, 1, new(time))], [new("k", copyId, false, 1, new(copy))]);

        Assert.Equal(conflicts, plan.Conflict is not null);
    }

    [Theory]
    [InlineData("/eos/a", "/eos/a")]
    [InlineData("it's $x", @"'it'\''s $x'")]
    [InlineData("a\neos rm'", @"$'a\x0aeos rm\x27'")]
    public void A_printed_argument_is_inert_and_on_one_line(string text, string quoted) =>
        Assert.Equal(quoted, ShellText.Quote(text));

    [Fact]
    public void An_imported_version_id_is_kept_and_survives_a_listing_marker()
    {
        const string id = "3/L4.kq+t%2E";
        var attributes = NoOptions.Add(Api.ObjectAttributes.Versioned, id);
        var file = new FileRecord(default, default, default, 0, default, default!, attributes);

        Assert.Equal(id, file.VersionId());
        Assert.Equal([id, ""], KeyRange.ParseMarker(KeyRange.MarkerOf(file, null)));
    }

    private SyncEntry MapDirectory(string mode, Api.Owner owner, string key, string value) =>
        new EosAccessMap(Owners, default, widens: false).Apply(
            new("d", LocalKind.Directory, 0, default, Modes.Parse(mode), owner)
            {
                Attributes = NoOptions.Add(key, value),
            },
            isClosed: false,
            Drop
        );

    private void Drop(Omission omission) => _dropped.Add(omission.Kind);
}
