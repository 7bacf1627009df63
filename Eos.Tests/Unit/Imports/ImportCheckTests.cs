using System.Text;
using Eos.Api;
using Eos.Cli.Sync;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests the rules of an import's order, map and report.</summary>
public sealed class ImportCheckTests
{
    private static readonly MapAccounts Accounts = new(
        new Dictionary<string, Owner> { ["ann"] = new(7, 8) },
        new Dictionary<string, uint> { ["lab"] = 9 }
    );

    [Fact]
    public void A_history_does_not_depend_on_the_order_of_the_listing()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            // The latest version may have any time, since a client or a replication can set it.
            var count = random.Next(1, 8);
            var history = Enumerable
                .Range(1, count)
                .Select(n => new SourceVersion("k", $"{n}", random.Next(2) == 0, 0, new(n < count ? n : random.Next(9)))
                {
                    IsLatest = n == count,
                })
                .ToList();

            Assert.Equal(history, VersionListing.Order(history.Concat(history[..1]).OrderBy(_ => random.Next())));
        }
    }

    [Theory]
    [InlineData("Café 東京", "utf-8")]
    [InlineData("Café", "latin1")]
    [InlineData("=?UTF-8?B?w7Y=?=", "utf-8")]
    public void A_header_keeps_its_characters(string text, string encoding) =>
        Assert.Equal(
            text,
            ResponseHeaders.Decode(Encoding.Latin1.GetString(Encoding.GetEncoding(encoding).GetBytes(text)))
        );

    [Fact]
    public void A_map_takes_the_names_of_users_and_teams()
    {
        var map = OwnerMap.Parse(
            [
                "user 1 ann",
                "group 2 lab",
                "principal p ann",
                "principal q lab",
                "bucket a ann",
                "bucket b lab",
                "bucket c ann:lab",
            ],
            Accounts
        );

        Assert.Equal(new Owner(7, 9), map.Apply(new Owner(1, 2)));
        Assert.Equal((7u, null, "lab"), (map.FindUser("p"), map.FindUser("q"), map.FindTeam("q")));
        Assert.Equal([new(7, 8), new(0, 9), new Owner(7, 9)], map.Buckets.Select(map.FindBucketOwner));
        Assert.Contains(
            "no user or team 'bob'",
            Assert.Throws<EosException>(() => OwnerMap.Parse(["bucket a bob"], Accounts)).Message
        );
    }

    [Fact]
    public void Every_finding_fails_a_check_until_its_kind_is_accepted()
    {
        var omissions = new Omissions();
        var report = new CheckReport(omissions, _ => { });
        report.AddEqual("sizes");
        report.AddOutOfScope("hidden keys", "no request finds them");
        report.Compare("ETags", "/f", "a", "b");
        omissions.Add("public grants");
        report.AddUnknown("ACLs", "refused");

        Assert.Equal(["ETags", "public grants", "ACLs"], report.FindUnaccepted(AcceptedKinds.None));
        Assert.Equal(["ACLs"], report.FindUnaccepted(new(["etags,public-grants", "sizes"])));
    }

    [Fact]
    public void The_statements_of_imported_users_outlast_a_new_policy()
    {
        var bucket = new DirectoryRecord(
            default,
            default,
            default,
            0,
            default,
            NoOptions.Add(BucketPolicy.Key, PolicyOf("Old", "ImportedUser1"))
        );

        Assert.Equal(["Old"], SidsOf(UserStatements.Without(bucket).Attributes[BucketPolicy.Key]));
        Assert.Equal(["New", "ImportedUser1"], SidsOf(UserStatements.AddTo(PolicyOf("New"), bucket)));
        Assert.Equal(["ImportedUser1"], SidsOf(UserStatements.AddTo("", bucket)));

        static IEnumerable<string> SidsOf(string policy) =>
            PolicyParser.Parse(policy, null).Statements.Select(one => one.Sid);

        static string PolicyOf(params string[] sids)
        {
            var statements = sids.Select(sid =>
                $$"""{"Sid": "{{sid}}", "Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "*"}"""
            );
            return $$"""{"Statement": [{{string.Join(',', statements)}}]}""";
        }
    }
}
