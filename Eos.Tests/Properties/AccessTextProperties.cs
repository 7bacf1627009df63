using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

/// <summary>Property tests for the parsers of POSIX ACLs, bucket policies and S3 key scopes.</summary>
public class AccessTextProperties
{
    private const string Policy = """
        {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam:::user/ann"},
        "Action":["s3:Get*"],"Resource":"arn:aws:s3:::b/*","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}]}
        """;

    private static readonly PolicyCaller Ann = new(2001, "ann", ["lab"]);

    [Fact]
    public void An_ACL_is_reconstructed_from_its_stored_text_and_the_mode() => Seeds.ForAll(500, random =>
        {
            var named = Enumerable
                .Range(0, random.Next(1, 6))
                .Select(id => new PosixAclEntry("ug"[random.Next(2)], (uint)id, Bits(random)));
            var acl = PosixAcl.Of([.. named, .. "ugmo".Select(tag => new PosixAclEntry(tag, null, Bits(random)))]);
            Assert.Equal($"{acl}", $"{PosixAcl.Parse($"{acl}")}");
            Assert.Equal($"{acl}", $"{PosixAcl.Parse(acl.StoredText)!.WithMode(acl.Mode)}");
        });

    [Fact]
    public void Any_text_is_rejected_or_parses_to_an_ACL_that_round_trips() => Seeds.ForAll(3000, random =>
        {
            var acl = PosixAcl.Parse(Mutated(random, "u::rwx,u:7:r-x,g::r--,m::rwx,o::---"));
            Assert.Equal($"{acl}", $"{PosixAcl.Parse($"{acl}")}");
        });

    [Fact]
    public void Patterns_match_like_the_equivalent_regular_expressions() => Seeds.ForAll(5000, random =>
        {
            var (pattern, text) = (Text(random, "ab/*?"), Text(random, "ab/"));
            var fits = Regex.IsMatch(text, $"^{pattern.Replace("?", ".").Replace("*", ".*")}$");
            Assert.Equal(fits, PolicyPattern.IsMatch(pattern, text));
            Assert.True(!fits || PolicyPattern.CanMatchWithPrefix(pattern, text[..random.Next(text.Length + 1)]));
        });

    [Fact]
    public void A_corrupt_policy_is_rejected_with_EINVAL_or_can_be_evaluated() => Seeds.ForAll(3000, random =>
        {
            var failure = Record.Exception(() =>
                PolicyParser.Parse(Mutated(random, Policy), "b").Evaluate(Ann, Get("k", "10.0.0.1"))
            );
            Assert.True(failure is null or EosException { Why: Errno.Invalid }, $"{failure}");
        });

    [Theory]
    [InlineData("ann", "10.1.2.3", true)]
    [InlineData("ann", "11.1.2.3", false)]
    [InlineData("bob", "10.1.2.3", false)]
    public void A_statement_applies_only_if_its_principal_and_conditions_match(
        string user,
        string address,
        bool isAllowed
    ) =>
        Assert.Equal(
            isAllowed ? PolicyEffect.Allow : PolicyEffect.None,
            PolicyParser.Parse(Policy, "b").Evaluate(Ann with { Name = user }, Get("k", address))
        );

    [Fact]
    public void A_Deny_wins_at_any_position() => Seeds.ForAll(200, random =>
        {
            var allow = PolicyParser.Parse(Policy, "b").Statements[0];
            var statements = Enumerable.Repeat(allow, random.Next(4)).ToImmutableArray();
            var policy = new BucketPolicy(
                statements.Insert(random.Next(statements.Length + 1), allow with { Allows = false })
            );
            Assert.Equal(PolicyEffect.Deny, policy.Evaluate(Ann, Get(Text(random, "ab/"), "10.0.0.1")));
        });

    [Fact]
    public void A_key_scope_round_trips() => Seeds.ForAll(500, random =>
        {
            var scope = new KeyScope(Text(random, "ab. "), Text(random, "a/ %ä"), random.Next(2) == 0, random.Next(3));
            Assert.Equal(scope, KeyScope.Parse(scope.Write().Split(' ')));
        });

    private static PolicyRequest Get(string key, string address) =>
        new(["GetObject"], key, PolicyCondition.ContextOf(address, Instant.Epoch));

    private static uint Bits(Random random) => (uint)random.Next(8);

    private static string Text(Random random, string alphabet) =>
        new(random.GetItems(alphabet.AsSpan(), random.Next(7)));

    private static string Mutated(Random random, string text)
    {
        var at = random.Next(text.Length);
        return text.Remove(at, Math.Min(random.Next(12), text.Length - at)).Insert(at, Text(random, "\":,[]{}*1uw/-"));
    }
}
