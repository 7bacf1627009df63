using System.Text.Json;
using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests that a bucket policy is rejected unless its statements can do what they say.</summary>
public sealed class PolicyProperties
{
    private const string B = "arn:aws:s3:::b";

    private const string Deny =
        """{"Sid":"keep","Effect":"Deny","Principal":{"AWS":"arn:aws:iam:::user/ann"},"Action":"s3:DeleteObject","Resource":"arn:aws:s3:::b/*","Condition":{}}""";

    private static readonly UserBook Users = UserBook.Parse("root:x:0:0::/:\nann:x:2001:50::/:", "lab:x:50:");
    private static readonly PolicyCaller Ann = new(2001, "ann", ["lab"]);

    [Theory]
    [InlineData("b/*", "b", "'s3:DeleteObject' does not apply")]
    [InlineData("b/*", "b/", "'s3:DeleteObject' does not apply")]
    [InlineData("\"Resource", "\"NotResource", "'s3:DeleteObject' does not apply")]
    [InlineData("\"s3:DeleteObject\"", "[\"s3:DeleteObject\",\"s3:ListBucket\"]", "'s3:ListBucket' does not apply")]
    [InlineData("\"Action\":\"s3:DeleteObject", "\"NotAction\":\"s3:*", "no action applies")]
    [InlineData("DeleteObject", "DeleteObjects", "no action 's3:DeleteObjects'")]
    [InlineData("DeleteObject", "Remove*", "no action 's3:Remove*'")]
    [InlineData("user/ann", "user/anne", "no user 'anne'")]
    [InlineData("user/ann", "user/02001", "no user '02001'")]
    [InlineData(":user/ann", "anne:root", "no user 'anne'")]
    [InlineData("user/ann", "user/root", "root is exempt")]
    [InlineData("user/ann", "group/labs", "no group has the name 'labs'")]
    [InlineData("user/ann", "group/50", "no group has the name '50'")]
    [InlineData("b/*", "b/${aws:user}/*", "'${aws:user}' is not supported")]
    [InlineData("{}", """{"StringEquals":{"aws:Referer":"${jwt:sub}"}}""", "'${jwt:sub}' is not supported")]
    [InlineData("{}", """{"StringEquals":{"s3:x-amz-acls":"private"}}""", "'s3:x-amz-acls' is not supported")]
    [InlineData("{}", """{"NotNull":{"aws:Referer":"true"}}""", "no operator 'NotNull'")]
    [InlineData("{}", """{"StringLike":{"s3:prefix":"a/*"}}""", "'s3:prefix' does not apply")]
    [InlineData("{}", """{"StringEquals":{"s3:ExistingObjectTag/a":"b"}}""", "does not apply to any of its actions")]
    public void A_Deny_that_cannot_apply_is_rejected_but_remains_parsable(string part, string wrong, string error)
    {
        Assert.Empty(ErrorsOf(Deny));

        var text = Assert.Single(ErrorsOf(Deny, Deny.Replace(part, wrong)));

        Assert.StartsWith("statement 2 ('keep'): ", text);
        Assert.Contains(error, text);
    }

    [Theory]
    [InlineData("b/*", "b", true)]
    [InlineData(":user/ann", "tenant:root", true)]
    [InlineData("user/ann", "user/anne", false)]
    [InlineData("DeleteObject", "DeletObject", false)]
    [InlineData("b/*", "b/${aws:user}", false)]
    public void An_Allow_may_name_other_resources_and_accounts_but_nothing_unknown(
        string part,
        string other,
        bool isValid
    ) => Assert.Equal(isValid, ErrorsOf(Deny.Replace("Deny", "Allow").Replace(part, other)).Count == 0);

    [Fact]
    public void A_Deny_is_accepted_exactly_if_each_of_its_actions_denies_some_request() => Seeds.ForAll(500, random =>
        {
            var actions = Enumerable.Range(0, random.Next(1, 3)).Select(_ => ActionPattern(random)).ToArray();
            var resources = random.GetItems([B, $"{B}/*", $"{B}/k", $"{B}/", $"{B}*", "*"], random.Next(1, 3));
            var field = random.Next(4) == 0 ? "NotResource" : "Resource";

            Assert.Equal(
                actions.All(action => DeniesAnything(Parse(Statement(action)))),
                ErrorsOf(Statement(actions)).Count == 0
            );

            string Statement(params string[] names) =>
                $$"""{"Effect":"Deny","Principal":"*","Action":{{JsonSerializer.Serialize(names)}},"{{field}}":{{JsonSerializer.Serialize(resources)}}}""";
        });

    [Fact]
    public void Set_operators_and_IfExists_affect_only_requests_without_the_key() => Seeds.ForAll(1000, random =>
        {
            var set = random.GetItems(["", "ForAnyValue:", "ForAllValues:"], 1)[0];
            var isNegated = random.Next(2) == 0;
            var ifExists = random.Next(2) == 0;
            var (kind, relation) = random.GetItems(
                [("String", "Equals"), ("String", "Like"), ("Numeric", "Equals")],
                1
            )[0];
            var name = $"{set}{kind}{(isNegated ? "Not" : "")}{relation}{(ifExists ? "IfExists" : "")}";
            var condition = PolicyCondition.Parse(name, "aws:Referer", ["1", "2"]);
            var (without, value) = (Request("GetObject", "k"), random.Next(4));

            var isMetWithout = set switch
            {
                "ForAnyValue:" => ifExists,
                "ForAllValues:" => true,
                _ => ifExists || isNegated,
            };
            Assert.Equal(isMetWithout, condition.IsMetBy(without));
            Assert.Equal(isMetWithout || isNegated, (condition with { IsOfDeny = true }).IsMetBy(without));
            Assert.Equal(
                (value is 1 or 2) != isNegated,
                condition.IsMetBy(without with { Context = without.Context.Add("aws:referer", $"{value}") })
            );
        });

    [Fact]
    public void A_side_action_needs_no_Allow_but_can_be_denied()
    {
        var allow = Deny.Replace("Deny", "Allow").Replace("DeleteObject", "PutObject");
        var request = Request("PutObject", "k") with { SideActions = ["PutObjectTagging"] };

        Assert.Equal(PolicyEffect.Allow, Parse(allow).Evaluate(Ann, request));
        Assert.Equal(
            PolicyEffect.Deny,
            Parse(allow, Deny.Replace("DeleteObject", "PutObjectTagging")).Evaluate(Ann, request)
        );
    }

    [Fact]
    public void A_stored_policy_with_a_useless_Deny_stays_in_force_and_health_names_it()
    {
        var bucket = new BucketInMemory();
        var (eos, deny) = (bucket.Eos, Deny.Replace("arn:aws:iam:::user/ann", "*"));
        eos.Put($"{BucketInMemory.Path}/k", BucketInMemory.Owner);
        bucket.Configure(BucketPolicy.Key, TextOf(deny, deny.Replace("b/*", "b")));

        Assert.Equal(
            Errno.AccessDenied,
            eos.Refusal(h => new RemoveFile(h, $"{BucketInMemory.Link}/k"), BucketInMemory.Owner)
        );
        Assert.Matches(@"bucket b .* statement 2 \('keep'\)", Assert.Single(Problems()).Text);

        bucket.Configure(BucketPolicy.Key, TextOf(deny));
        Assert.Empty(Problems());

        eos.Silent.Add(bucket.Record.Id);
        Assert.Empty(Problems());

        List<HealthProblem> Problems() =>
            [.. eos.Do(context => new PolicyHealth(context, eos.Facts).ReadAsync()).Problems];
    }

    private static string ActionPattern(Random random)
    {
        var name = PolicyActions.All[random.Next(PolicyActions.All.Count)].Name;
        return random.Next(5) switch
        {
            0 => $"s3:{name[..random.Next(name.Length)]}*",
            1 => $"s3:{name.Remove(random.Next(name.Length), 1)}",
            2 => $"s3:{name.ToUpperInvariant()}",
            _ => $"s3:{name}",
        };
    }

    private static bool DeniesAnything(BucketPolicy policy) =>
        PolicyActions.All.Any(action =>
            KeysOf(action.Target).Any(key => policy.Evaluate(Ann, Request(action.Name, key)) == PolicyEffect.Deny)
        );

    private static string?[] KeysOf(PolicyTargets target) =>
        target switch
        {
            PolicyTargets.Bucket => [null],
            PolicyTargets.Objects => ["k", "other"],
            _ => [],
        };

    private static PolicyRequest Request(string action, string? key) =>
        new([action], key, PolicyCondition.ContextOf("10.0.0.1", Instant.Epoch));

    private static string TextOf(params string[] statements) =>
        $$"""{"Statement":[{{string.Join(',', statements)}}]}""";

    private static BucketPolicy Parse(params string[] statements) => PolicyParser.Parse(TextOf(statements), "b");

    private static List<string> ErrorsOf(params string[] statements) =>
        [.. PolicyValidator.FindErrors(Parse(statements), Users).Select(error => error.Text)];
}
