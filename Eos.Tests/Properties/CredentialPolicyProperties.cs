using Eos.Api;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests the policies of keys and sessions, and how they are stored, without a node.</summary>
public sealed class CredentialPolicyProperties
{
    private static readonly PolicyCaller Ann = new(5, "ann", []);

    private static readonly string[] Buckets = ["b", "b2", "b*", "b/a", "?"],
        Prefixes = ["", "a", "a/", "*", "a?", "${aws:username}", "${*}", "a/.sn", ".snap/s/", ".snap/s"],
        Endings = ["", "a", "/x", "ann", "ap/s/x", ".snap/s/x"];

    [Fact]
    public void A_key_of_the_previous_release_keeps_exactly_its_rights() => Seeds.ForAll(20_000, random =>
        {
            var bucket = random.Next(5) == 0 ? "" : Pick(random, Buckets);
            var scope = new KeyScope(bucket, bucket == "" ? "" : Pick(random, Prefixes), random.Next(3) == 0, 0);
            var (action, target) = PolicyActions.All[random.Next(PolicyActions.All.Count)];
            if (random.Next(5) == 0)
                (action, target) = (
                    Pick(random, ["DeleteObjects", "ListBucket", "CreateBucket"]),
                    PolicyTargets.Bucket
                );
            var name = (random.Next(2) == 0 ? scope.Prefix : Pick(random, Prefixes)) + Pick(random, Endings);
            var key = target == PolicyTargets.Objects ? name + (name == "" ? "k" : "") : null;
            var prefix = action.StartsWith("ListBucket", StringComparison.Ordinal) && random.Next(4) > 0 ? name : null;
            var requested = random.Next(3) > 0 && bucket is not ("" or "b/a") ? bucket : Pick(random, ["b", "b2"]);
            string[] actions = [action, .. ImpliedBy(action).Where(_ => random.Next(4) == 0)];
            var context = prefix is null ? NoOptions : NoOptions.Add("s3:prefix", prefix);
            var request = new PolicyRequest([.. actions], key, context) { SideActions = ["PutObjectAcl"] };
            if (target == PolicyTargets.None)
                requested = "";

            var isAllowed = scope
                .ToPolicies("the key")
                .All(limit => Authorization.FindCredentialDenial(limit, Ann, requested, request) is null);

            Assert.True(
                WasAllowed(scope, requested, actions, key ?? prefix) == isAllowed,
                $"{scope}: {string.Join(' ', actions)} {requested} {key ?? prefix} is allowed: {isAllowed}"
            );
        });

    [Fact]
    public void The_previous_release_reads_a_scope_as_it_is_meant_or_as_expired() => Seeds.ForAll(1000, random =>
        {
            var access = random.Next(3);
            var scope = new KeyScope(Pick(random, ["", "b", "a,b c"]), Pick(random, Prefixes), access == 0, 0)
            {
                Expires = random.Next(2) * 2_000_000_000L,
                IsWriteOnly = access == 1,
                Policy = Pick(random, ["", "{ \"Id\": \"\u00e4, /\",\n\"Statement\": [] }"]),
            };
            var key = new StoredAccessKey("id", 5, 6, 7, "secret") { Scope = scope };

            Assert.Equal(key, StoredAccessKey.Parse("id", key.Text));

            // That release takes any other number of fields for no limits, and rejects a key with a past expiry time.
            var fields = key.Text.Split(' ')[4..];
            Assert.Equal(scope == KeyScope.Unlimited ? 0 : 3, fields.Length);
            Assert.Equal(scope.IsExtended, fields is [_, "1", var place] && place.Contains('/'));
        });

    [Fact]
    public void A_scope_of_an_unknown_form_counts_as_expired() =>
        Assert.Equal(1, KeyScope.Parse(["rw", "0", "b/", "more"]).Expires);

    [Fact]
    public void An_escaped_text_matches_only_itself() => Seeds.ForAll(3000, random =>
        {
            var (text, other) = (Text(), Text());
            Assert.True(PolicyPattern.IsMatch(PolicyPattern.Escape(text), text));
            Assert.Equal(text == other, PolicyPattern.IsMatch(PolicyPattern.Escape(text), other));
            Assert.Equal(text, PolicyPattern.Unescape(PolicyPattern.Escape(text)));
            Assert.True(
                PolicyPattern.CanMatchWithPrefix(PolicyPattern.Escape(text), text[..random.Next(text.Length + 1)])
            );

            string Text() => new(random.GetItems<char>("a*?${}", random.Next(5)));
        });

    [Theory]
    [InlineData("'Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'*'", "'Principal'")]
    [InlineData("'Effect':'Allow','Action':'admin:*','Resource':'*'", "'admin:*'")]
    [InlineData("'Effect':'Deny','Action':'kms:Decrypt','Resource':'*'", "'kms:Decrypt'")]
    [InlineData("'Effect':'Deny','Action':'s3:DeleteObjekt','Resource':'*'", "'s3:DeleteObjekt'")]
    [InlineData("'Effect':'Deny','Action':'s3:DeleteObject','Resource':'arn:aws:s3:::b'", "'s3:DeleteObject'")]
    [InlineData("'Effect':'Allow','Action':'s3:*','Resource':'b/*'", "'b/*'")]
    [InlineData("'Effect':'Allow','Action':'s3:*'", "Resource")]
    [InlineData("'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::b/${jwt:sub}'", "${jwt:sub}")]
    [InlineData("'Effect':'Allow','Action':'s3:*','Resource':'*','Condition':{'Bool':{'aws:Via':'true'}}", "aws:via")]
    [InlineData(
        "'Effect':'Deny','Action':'s3:*','Resource':'*','Condition':{'Null':{'s3:ExistingObjectTag/t':'false'}}",
        "s3:existingobjecttag/t"
    )]
    public void An_element_that_cannot_be_enforced_is_rejected_by_name(string statement, string name) =>
        Assert.Contains(name, CredentialPolicy.Validate(PolicyOf(statement), 2048)?.Text);

    [Theory]
    [InlineData("GetObject", "b", "ann/f", null)]
    [InlineData("GetObject", "c", "ann/f", "it does not allow s3:GetObject on arn:aws:s3:::c/ann/f")]
    [InlineData("GetObject", "b", "bob/f", "it does not allow s3:GetObject on arn:aws:s3:::b/bob/f")]
    [InlineData("PutObject", "b", "ann/f", "it denies s3:PutObject on arn:aws:s3:::b/ann/f in statement 3 ('Frozen')")]
    public void A_denial_names_its_rule(string action, string bucket, string key, string? expected)
    {
        var policy = PolicyOf(
            "'Effect':'Allow','Action':'kms:Decrypt','Resource':'arn:aws:kms:eu:1:key/*'",
            "'Effect':'Allow','Action':['s3:*','kms:*'],"
                + "'Resource':['arn:aws:s3:::b/${aws:username}/*','arn:aws:kms:*']",
            "'Sid':'Frozen','Effect':'Deny','Action':'s3:Put*','Resource':'*'"
        );

        Assert.Equal(expected, DenialOf(policy, action, bucket, key));
    }

    [Theory]
    [InlineData("'Effect':'Allow','Action':'s3:*','NotResource':'arn:aws:s3:::b/closed/*'")]
    [InlineData(
        "'Effect':'Allow','Action':'s3:*','Resource':'*'},"
            + "{'Effect':'Deny','Action':'s3:*','Resource':'arn:aws:s3:::b/closed/*'"
    )]
    public void What_a_policy_closes_stays_closed_in_snapshots(string statements)
    {
        Assert.Null(DenialOf(PolicyOf(statements), "GetObject", "b", ".snap/s/open/f"));
        Assert.NotNull(DenialOf(PolicyOf(statements), "GetObject", "b", ".snap/s/closed/f"));
        Assert.NotNull(DenialOf(PolicyOf(statements), "GetObject", "b", "closed/.snap/s/f"));
    }

    [Theory]
    [InlineData("*/2026-*", ".snap/2026-01-05/closed", false)]
    [InlineData("*/open/*", ".snap/s/open/f", false)]
    [InlineData("*/open/*", ".snap/s/ann/open/f", true)]
    [InlineData(".snap/*/open/*", ".snap/s/open/f", true)]
    [InlineData("ann/*", "ann/.snap/s/f", true)]
    [InlineData("ann/*", ".snap/s/ann/f", false)]
    public void A_wildcard_opens_no_more_in_a_snapshot_than_outside(string pattern, string key, bool isAllowed)
    {
        var policy = PolicyOf(
            $"'Effect':'Allow','Action':'s3:GetObject','Resource':'arn:aws:s3:::b/{pattern}'",
            "'Effect':'Allow','Action':'s3:ListBucket','Resource':'arn:aws:s3:::b',"
                + $"'Condition':{{'StringLike':{{'s3:prefix':'{pattern}'}}}}"
        );
        var listing = new PolicyRequest(["ListBucket"], null, NoOptions.Add("s3:prefix", key));

        Assert.Equal(isAllowed, DenialOf(policy, "GetObject", "b", key) is null);
        Assert.Equal(
            isAllowed,
            Authorization.FindCredentialDenial(CredentialPolicy.Parse("it", policy), Ann, "b", listing) is null
        );
    }

    [Fact]
    public void A_session_token_opens_only_unchanged_and_with_its_key() => Seeds.ForAll(200, random =>
        {
            var (key, other) = (new byte[32], new byte[32]);
            random.NextBytes(key);
            var origin = new SessionOrigin("name", random.Next(2) == 0 ? null : "subject", "print");
            var session = new SessionToken("id", "secret", "job", random.NextInt64(), Pick(random, ["", "{}"]), origin);
            var text = session.Seal(key);
            var at = random.Next(text.Length - 1);

            Assert.Equal(session, SessionToken.Open(text, [other, key]));
            Assert.Null(SessionToken.Open(text, [other]));
            Assert.Null(SessionToken.Open(text[..at], [key]));
            Assert.Null(SessionToken.Open(text[..at] + (text[at] == 'A' ? 'B' : 'A') + text[(at + 1)..], [key]));
        });

    private static string Pick(Random random, string[] values) => values[random.Next(values.Length)];

    [Theory]
    [InlineData("02.01.2027", false)]
    [InlineData("2/1/2027", false)]
    [InlineData("2.1", false)]
    [InlineData("2027-01-02", true)]
    [InlineData("2027-01-02T10:00:00.5+01:00", true)]
    [InlineData("1798848000", true)]
    public void A_date_must_have_a_form_that_AWS_accepts(string date, bool isValid)
    {
        var policy = PolicyOf(
            "'Effect':'Allow','Action':'s3:*','Resource':'*',"
                + $"'Condition':{{'DateLessThan':{{'aws:CurrentTime':'{date}'}}}}"
        );

        Assert.Equal(isValid, CredentialPolicy.Validate(policy, 2048) is null);
    }

    [Theory]
    [InlineData("open", true)]
    [InlineData("closed", false)]
    public void A_bucket_that_a_key_is_denied_is_not_listed(string bucket, bool isListed)
    {
        var policy = PolicyOf(
            "'Effect':'Allow','Action':['s3:ListBucket','s3:GetBucketLocation'],'Resource':'*'",
            "'Effect':'Deny','Action':['s3:ListBucket','s3:GetBucketLocation'],'Resource':'arn:aws:s3:::closed'"
        );
        var listing = new PolicyRequest(["ListAllMyBuckets"], null, NoOptions);

        Assert.Equal(isListed, Authorization.ShowsBucket(CredentialPolicy.Parse("it", policy), Ann, bucket, listing));
    }

    private static string PolicyOf(params string[] statements) =>
        $"{{'Statement':[{{{string.Join("},{", statements)}}}]}}".Replace('\'', '"');

    private static string? DenialOf(string policy, string action, string bucket, string key)
    {
        Assert.Null(CredentialPolicy.Validate(policy, 2048));
        var limit = CredentialPolicy.Parse("it", policy);
        return Authorization.FindCredentialDenial(limit, Ann, bucket, new([action], key, NoOptions));
    }

    private static string[] ImpliedBy(string action) =>
        action switch
        {
            "PutObject" or "CreateBucket" =>
            [
                "BypassGovernanceRetention",
                "PutObjectAcl",
                "PutObjectRetention",
                "PutObjectLegalHold",
            ],
            _ => IsReading(action) ? [] : ["BypassGovernanceRetention"],
        };

    private static bool IsReading(string action) => action[..3] is "Get" or "Lis";

    /// <summary>The rule of release 0.7.0.</summary>
    /// <param name="key">The object key or listing prefix, or null for a request on the bucket itself.</param>
    private static bool WasAllowed(KeyScope scope, string bucket, string[] actions, string? key)
    {
        var (action, isReading) = (actions[0], IsReading(actions[0]));
        if (scope.IsReadOnly && !isReading)
            return false;
        if (scope.Bucket.Length == 0 || action == "ListAllMyBuckets")
            return true;
        if (bucket != scope.Bucket || (!isReading && actions.Any(IsSharing)))
            return false;
        return key?.StartsWith(scope.Prefix, StringComparison.Ordinal)
            ?? isReading
                || action is "CreateBucket" or "DeleteObjects"
                || (scope.Prefix.Length == 0 && action != "DeleteBucket");

        static bool IsSharing(string name) =>
            name.EndsWith("Acl", StringComparison.Ordinal)
            || name.EndsWith("Policy", StringComparison.Ordinal)
            || name == "PutBucketPublicAccessBlock";
    }
}
