using System.IO.Compression;
using System.IO.Enumeration;
using System.Net;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Cli.Sync;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Compares the rights of imported keys with a model of how MinIO decides requests.</summary>
public sealed class IamImportProperties
{
    private const string User = "ann";

    private static readonly PolicyCaller Owner = new(5, "other", []);

    private static readonly string[] Buckets = ["a", "ab", "b"],
        Keys = ["x", "x/y.csv", "ann/x", "other/x", "y.csv"],
        Requests = ["GetObject", "GetObjectVersion", "PutObject", "DeleteObject", "ListBucket", "DeleteBucket"],
        Actions = ["*", "Get*", "GetObject", "GetObjectVersion", "PutObject", "Delete*", "ListBucket", "*Object"],
        Resources = ["*", "a", "a/*", "a*", "?/*", "b/x/*", "*.csv", "*/x*", "a/${aws:username}/*", "b/${jwt:sub}*"],
        Networks = ["10.0.0.0/8", "10.1.0.0/16", "192.168.0.0/16"],
        Hosts = ["10.1.0.1", "10.2.0.1", "192.168.0.1"];

    [Fact]
    public void An_intersection_matches_what_both_patterns_match() => Seeds.ForAll(1000, random =>
        {
            var (first, second) = (Draw("ab*?"), Draw("ab*?"));
            var both = Wildcards.Intersect([first], [second]);

            foreach (var text in Enumerable.Range(0, 30).Select(_ => Draw("ab")))
                Assert.True(
                    (PolicyPattern.IsMatch(first, text) && PolicyPattern.IsMatch(second, text))
                        == both.Any(pattern => PolicyPattern.IsMatch(pattern, text)),
                    $"{first} and {second} yield {string.Join(' ', both)}, which is wrong for '{text}'"
                );

            string Draw(string signs) => random.GetString(signs, random.Next(7));
        });

    [Fact]
    public void A_service_account_has_the_rights_that_it_had_or_fewer_that_are_named() => Seeds.ForAll(300, random =>
        {
            var (parent, own) = (DrawPolicy(random), DrawPolicy(random));
            var named = new List<Omission>();
            var key = Import(parent, own, named).Find(one => one.Parent is not null);
            named.AddRange(key?.Losses ?? []);
            var isExact = named.TrueForAll(one => one.Kind is IamKinds.Inactive or IamKinds.VersionDeletion);
            var json = BucketAccessMap.PolicyOf(key?.Rights.ToJson() ?? []);
            Assert.Null(CredentialPolicy.Validate(json, int.MaxValue));
            var limit = CredentialPolicy.Parse("the key", json);

            foreach (var bucket in Buckets)
            {
                var grants = GrantsOf(key?.Rights.ForBucket(bucket) ?? [], bucket);
                foreach (var request in Enumerable.Range(0, 20).Select(_ => DrawRequest(random)))
                {
                    var before = Allows(parent, bucket, request) && Allows(own, bucket, request);
                    var after = Eos.Namespace.Authorization.FindCredentialDenial(limit, Owner, bucket, request) is null;
                    var context = $"{request.Actions[0]} {bucket}/{request.Key}: {before} {after}\n{json}";
                    Assert.True(isExact ? before == after : before || !after, context);
                    Assert.True(after == (grants.Evaluate(Owner, request) == PolicyEffect.Allow), context);
                }
            }
        });

    [Theory]
    [InlineData(
        """{"Effect": "Deny", "Action": "s3:*", "Resource": "*", "Unless": 1}""",
        "an element that Eos does not"
    )]
    [InlineData("""{"Effect": "Deny", "Action": "s3:*", "Resource": "*", "Condition": 1}""", "is not valid")]
    [InlineData("""{"Effect": "Allow", "Action": "admin:*"}""", "allows administering MinIO")]
    public void A_key_with_a_policy_that_cannot_be_imported_is_named_and_left_out(string statement, string reason)
    {
        var named = new List<Omission>();

        Assert.Empty(Import(new() { ["Statement"] = JsonNode.Parse(statement) }, null, named));

        Assert.All(named, one => Assert.Contains(reason, one.Text));
        Assert.Equal([IamKinds.Keys, IamKinds.Keys], named.Select(one => one.Kind));
    }

    [Theory]
    [InlineData(null, "it lacks users.json")]
    [InlineData("""{"ann": null}""", "users.json is not valid")]
    [InlineData("""{"ann": {"status": "enabled"}}""", "users.json is not valid")]
    [InlineData("""{"ann": {"secretKey": "cut off""", "users.json is not valid")]
    public void An_incomplete_export_is_refused(string? users, string reason)
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.Of("in/iam-assets"));
        File.WriteAllText(folder.Of("in/iam-assets/policies.json"), "{}");
        if (users is not null)
            File.WriteAllText(folder.Of("in/iam-assets/users.json"), users);
        ZipFile.CreateFromDirectory(folder.Of("in"), folder.Of("iam.zip"));

        Assert.EndsWith(reason, Assert.Throws<EosException>(() => IamExport.Read(folder.Of("iam.zip"))).Message);
    }

    [Fact]
    public void A_service_account_keeps_its_expiry_time_and_is_left_out_if_it_or_its_parent_cannot_work_here()
    {
        var now = DateTimeOffset.FromUnixTimeSeconds(2_000_000_000);
        var all = JsonNode.Parse("""{"Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}""")!;
        var account = new IamExport.ServiceAccount(
            User,
            "the secret",
            "on",
            new() { ["sa-policy"] = "inherited-policy" }
        );
        var export = new IamExport(
            new() { ["p"] = all.AsObject() },
            new() { [User] = new("the secret", "enabled"), ["gone"] = new("the secret", "disabled") },
            [],
            new()
            {
                ["expiring"] = account with { Expiration = now.AddHours(1) },
                ["lasting"] = account with { Expiration = DateTimeOffset.UnixEpoch },
                ["expired"] = account with { Expiration = now },
                ["off"] = account with { Status = "off" },
                ["of-gone"] = account with { Parent = "gone" },
                ["of-ldap"] = account with { Parent = "uid=cem" },
            },
            new() { [User] = new("p"), ["gone"] = new("p") },
            [],
            new() { ["uid=cem"] = new("p") }
        );
        var named = new List<(string Id, string Kind)>();

        var keys = new IamKeyReader(export, "admin", Instant.From(now), (id, why) => named.Add((id, why.Kind))).Read();

        Assert.Equal(
            [(User, 0), ("expiring", 2_000_003_600), ("lasting", 0)],
            keys.Select(key => (key.Id, key.Expires))
        );
        Assert.Equal(
            [
                ("uid=cem", IamKinds.External),
                ("gone", IamKinds.Inactive),
                ("expired", IamKinds.Inactive),
                ("of-gone", IamKinds.Inactive),
                ("of-ldap", IamKinds.External),
                ("off", IamKinds.Inactive),
            ],
            named
        );
    }

    private static List<IamKey> Import(JsonObject parent, JsonObject? own, List<Omission> named)
    {
        var claims = new JsonObject { ["sa-policy"] = own is null ? "inherited-policy" : "embedded-policy" };
        var export = new IamExport(
            new() { ["p"] = parent },
            new() { [User] = new("the secret", "enabled") },
            new() { ["g"] = new("enabled", [User]) },
            new() { ["job"] = new(User, "the secret", "on", claims, own) },
            [],
            new() { ["g"] = new("p,missing") },
            []
        );
        return new IamKeyReader(export, "admin", default, (_, omission) => named.Add(omission)).Read();
    }

    private static BucketPolicy GrantsOf(List<IamStatement> statements, string bucket)
    {
        var json = statements.ConvertAll(one => one.ToJson());
        json.ForEach(one => one["Principal"] = new JsonObject { ["AWS"] = $"{Owner.Uid}" });
        return PolicyParser.Parse(BucketAccessMap.PolicyOf(json), bucket);
    }

    private static string Pick(Random random, string[] choices) => choices[random.Next(choices.Length)];

    private static JsonObject DrawPolicy(Random random)
    {
        return new() { ["Statement"] = new JsonArray([.. Enumerable.Range(0, random.Next(1, 5)).Select(Draw)]) };

        JsonNode Draw(int index)
        {
            var statement = new JsonObject
            {
                ["Effect"] = index > 0 && random.Next(3) == 0 ? "Deny" : "Allow",
                [random.Next(8) == 0 ? "NotAction" : "Action"] = Two("s3:", Actions),
                [random.Next(8) == 0 ? "NotResource" : "Resource"] = Two(PolicyParser.ResourcePrefix, Resources),
            };
            if (random.Next(4) == 0)
                statement["Condition"] = new JsonObject
                {
                    [random.Next(2) == 0 ? "IpAddress" : "NotIpAddress"] = new JsonObject
                    {
                        ["aws:SourceIp"] = Pick(random, Networks),
                    },
                };
            return statement;
        }

        JsonArray Two(string prefix, string[] choices) =>
            new(prefix + Pick(random, choices), prefix + Pick(random, choices));
    }

    private static PolicyRequest DrawRequest(Random random)
    {
        var action = Pick(random, Requests);
        var key = action.Contains("Object") ? Pick(random, Keys) : null;
        return new([action], key, NoOptions.Add(PolicyCondition.SourceIp, Pick(random, Hosts)));
    }

    /// <summary>Decides a request as MinIO does.</summary>
    private static bool Allows(JsonObject policy, string bucket, PolicyRequest request)
    {
        var action = request.Actions[0] == "GetObjectVersion" ? "s3:GetObject" : $"s3:{request.Actions[0]}";
        var resource = $"{PolicyParser.ResourcePrefix}{bucket}/{request.Key}";
        var effects = policy["Statement"]!
            .AsArray()
            .Where(one => Applies(one!))
            .Select(one => $"{one!["Effect"]}")
            .ToList();
        return effects.Contains("Allow") && !effects.Contains("Deny");

        bool Applies(JsonNode statement) =>
            Lists(statement, "Action", one =>
                IsMatch(one, action) || (one, action) is ("s3:GetObjectVersion", "s3:GetObject")
            )
            && Lists(statement, "Resource", one => one == resource.TrimEnd('/') || IsMatch(one, resource))
            && (statement["Condition"]?.AsObject() ?? []).All(test =>
                IPNetwork
                    .Parse($"{test.Value!["aws:SourceIp"]}")
                    .Contains(IPAddress.Parse(request.Context[PolicyCondition.SourceIp])) == (test.Key == "IpAddress")
            );

        static bool Lists(JsonNode statement, string field, Func<string, bool> fits) =>
            (statement[field] ?? statement[$"Not{field}"])!
                .AsArray()
                .Any(one => fits($"{one}".Replace("${aws:username}", User))) == (statement[field] is not null);

        static bool IsMatch(string pattern, string text) =>
            FileSystemName.MatchesSimpleExpression(pattern, text, ignoreCase: false);
    }
}
