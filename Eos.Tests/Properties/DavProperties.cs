using System.Text;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

/// <summary>Tests that the WebDAV parsers round-trip values and reject corrupt input with EINVAL.</summary>
public sealed class DavProperties
{
    private const string Letters = "<>()[]\"' ,:;%&/=!?aNot0-\u00e4\0\n";

    public static TheoryData<int> SeedRows => [.. Seeds.Range(5)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void An_If_header_round_trips(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var lists = Enumerable
                .Range(0, chance.Next(1, 5))
                .Select(n =>
                    (
                        Path: $"/eos/a b/{n}",
                        Conditions: Enumerable.Range(0, chance.Next(1, 4)).Select(_ => Condition(chance)).ToList()
                    )
                )
                .ToList();
            var text = string.Concat(
                lists.Select(list =>
                    $"<http://h{HttpUrl.Escape(list.Path)}> ({string.Join(' ', list.Conditions.Select(Write))}) "
                )
            );

            var read = IfHeader.Parse(text);

            Assert.Equal(lists.Select(list => list.Path), read.Lists.Select(list => list.Path));
            Assert.Equal(lists.SelectMany(list => list.Conditions), read.Lists.SelectMany(list => list.Conditions));
            IsReadOrRefused(() => IfHeader.Parse(Damage(text, chance)).LockIds);
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_lock_round_trips_and_corrupt_XML_is_parsed_or_rejected(int seed)
    {
        const string xml =
            "<?xml version='1.0' encoding='utf-8'?><a xmlns='DAV:' xmlns:b='x'><b:c d='&amp;'>&#228;</b:c></a>";
        var chance = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var held = new WriteLock(
                "id",
                chance.NextInt64(),
                chance.Next(2) == 0,
                chance.Next(2) == 0,
                Damage("/eos", chance),
                Damage("", chance)
            )
            {
                Uid = (uint)chance.Next(),
                Directory = (ulong)chance.NextInt64(),
            };

            Assert.Equal(held, WriteLock.Parse(held.Key, held.Text));
            IsReadOrRefused(() => WriteLock.Parse(held.Key, Damage(held.Text, chance)));
            IsReadOrRefused(() => DavXml.TextOf(DavXml.Parse(Encoding.UTF8.GetBytes(Damage(xml, chance)))));
        }
    }

    private static IfHeader.Condition Condition(Random chance) =>
        chance.Next(2) == 0
            ? new(chance.Next(2) == 0, IsTag: true, $"\"{chance.Next()}:(a)\"")
            : new(chance.Next(2) == 0, IsTag: false, $"opaquelocktoken:{chance.Next()}");

    private static string Write(IfHeader.Condition one) =>
        (one.IsNot ? "Not " : "") + (one.IsTag ? $"[{one.Value}]" : $"<{one.Value}>");

    private static string Damage(string text, Random chance)
    {
        for (var changes = chance.Next(1, 4); changes > 0; changes--)
        {
            var at = chance.Next(text.Length + 1);
            text =
                text[..at] + Letters[chance.Next(Letters.Length)] + text[Math.Min(text.Length, at + chance.Next(3))..];
        }

        return text;
    }

    private static void IsReadOrRefused(Func<object?> parse) =>
        Assert.True(Record.Exception(parse) is null or EosException { Why: Errno.Invalid });
}
