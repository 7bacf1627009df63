using System.Text;
using System.Text.Json;
using Eos.Host.Http;
using Eos.Kernel;

namespace Eos.Tests.Unit;

/// <summary>Tests the limits on the resources that a request body may use.</summary>
public sealed class BodyLimitTests
{
    private const int MaxNodes = 100_000;

    private static readonly Dictionary<string, Func<string>> Bodies = new()
    {
        ["attributes"] = () => $"<a {Many(300_000, n => $"a{n:x}='' ")}/>",
        ["same attribute"] = () => $"<a {Many(500_000, _ => "a='' ")}/>",
        ["namespaces"] = () => $"<a {Many(150_000, n => $"xmlns:a{n:x}='{n}' ")}/>",
        ["attributes after text"] = () => $"{new string('t', 9000)}<a {Many(300_000, n => $"a{n:x}='' ")}/>",
        ["elements"] = () => Many(900_000, _ => "<a/>"),
        ["names"] = () => Many(90_000, n => $"<a{n:x}/>"),
        ["long name"] = () => $"<{new string('a', 3_000_000)}/>",
        ["long value"] = () => $"<a b='{Many(600_000, _ => "&amp;")}'/>",
        ["depth"] = () => Many(1_000_000, _ => "<a>"),
        ["comments"] = () => Many(500_000, _ => "<!---->"),
        ["instructions"] = () => Many(500_000, n => "<?a?>"),
        ["sections"] = () => Many(250_000, _ => "<![CDATA[]]>"),
        ["entity"] = () => $"&{new string('a', 300_000)};",
    };

    public static TheoryData<string> BodyKinds => new(Bodies.Keys);

    [Theory]
    [MemberData(nameof(BodyKinds))]
    public void Malicious_xml_is_rejected_with_little_memory_use(string kind)
    {
        var text = $"<Delete>{Bodies[kind]()}</Delete>";
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.BigEndianUnicode, Encoding.UTF32 })
        {
            byte[] body = [.. encoding.Preamble, .. encoding.GetBytes(text)];
            var before = GC.GetAllocatedBytesForCurrentThread();
            var error = Assert.Throws<EosException>(() => LimitedXml.ParseBare(body, MaxNodes, "Delete"));

            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
            Assert.Equal(Errno.BadMessage, error.Why);
            Assert.InRange(error.Message.Length, 1, 400);
        }
    }

    [Fact]
    public void The_largest_lists_and_texts_that_clients_send_are_accepted()
    {
        const string part = "\n <Part>\n  <PartNumber>1</PartNumber>\n  <ETag>&quot;a&quot;</ETag>\n </Part>";
        var text = new string('t', 200_000);
        var body = $"<?xml version='1.0'?><All xmlns='s3'>{Many(10_000, _ => part)}<Text>{text}</Text></All>";

        var all = LimitedXml.ParseBare(Encoding.UTF8.GetBytes(body), MaxNodes, "All");
        Assert.Equal((10_000, text), (all.Elements("Part").Count(), all.Element("Text")!.Value));
    }

    [Fact]
    public void Json_with_too_many_tokens_is_rejected_before_deserialization()
    {
        Assert.Equal([1, 2], Parse("\uFEFF[1,2]"));
        Assert.ThrowsAny<JsonException>(() => Parse("[1,2,3]"));

        static int[] Parse(string text) =>
            BufferedBody.ParseJson<int[]>(Encoding.UTF8.GetBytes(text), 4, JsonSerializerOptions.Web)!;
    }

    [Fact]
    public void Neither_one_user_nor_all_anonymous_callers_can_use_the_whole_budget()
    {
        var budget = new BodyBudget(1600);
        var first = budget.OpenForAnonymous("first");
        Assert.Equal(400, Fill(first));
        Assert.InRange(Enumerable.Range(0, 100).Sum(n => Fill(budget.OpenForAnonymous($"{n}"))), 390, 400);
        Assert.Equal(400, Fill(budget.OpenForUser(1)));
        Assert.Equal(0, Fill(budget.OpenForUser(1)));
        Assert.Equal(200, Fill(budget.OpenForUser(2)));

        first.Dispose();
        first.Dispose();
        Assert.Equal(300, Fill(budget.OpenForUser(3)));

        static int Fill(BodyBudget.Lease lease) => Enumerable.Range(1, 9999).TakeWhile(n => lease.TryGrowTo(n)).Count();
    }

    private static string Many(int count, Func<int, string> one) =>
        string.Concat(Enumerable.Range(0, count).Select(one));
}
