using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// A condition of a policy statement: an operator, a context key, and values of which one must match.
/// </summary>
/// <param name="Operator">The operator, without <c>Not</c>, <c>IfExists</c> or a set prefix.</param>
/// <param name="Key">The condition key, in lowercase except for a tag name.</param>
internal sealed record PolicyCondition(string Operator, string Key, ImmutableArray<string> Values)
{
    public const string ExistingTag = "s3:existingobjecttag/",
        RequestTag = "s3:requestobjecttag/",
        Header = "s3:x-amz-",
        SourceIp = "aws:sourceip";

    /// <summary>The condition keys that are available on every protocol.</summary>
    private static readonly string[] CommonKeys =
    [
        SourceIp,
        "aws:currenttime",
        "aws:epochtime",
        "aws:userid",
        "aws:username",
        "s3:prefix",
    ];

    private static readonly string[] S3OnlyKeys =
    [
        "aws:securetransport",
        "aws:referer",
        "aws:useragent",
        "s3:delimiter",
        "s3:max-keys",
        "s3:versionid",
    ];

    /// <summary>The operator as the policy spells it.</summary>
    public required string Name { get; init; }

    public bool IsNegated { get; init; }

    /// <summary>Whether the statement is a Deny, in which a negated operator always matches a missing key.</summary>
    public bool IsOfDeny { get; init; }

    /// <summary>Whether the condition tests an <c>x-amz-</c> header of the request.</summary>
    public bool IsOfHeader => Key.StartsWith(Header, StringComparison.Ordinal);

    /// <summary>Whether the condition is met by a request that lacks the key.</summary>
    public bool IsMetWithoutKey =>
        Operator == "Null"
            ? Values.Any(bool.Parse)
            : Name.EndsWith("IfExists", StringComparison.Ordinal)
                || Name.StartsWith("ForAllValues:", StringComparison.Ordinal)
                || (IsNegated && (IsOfDeny || !Name.StartsWith("ForAnyValue:", StringComparison.Ordinal)));

    /// <summary>Whether the condition limits a statement to specific users or networks.</summary>
    public bool RestrictsCallers =>
        !IsNegated && !IsMetWithoutKey && Key is SourceIp or "aws:userid" or "aws:username" && Values.All(IsSpecific);

    /// <summary>Returns the context values that every request has.</summary>
    public static ImmutableSortedDictionary<string, string> ContextOf(string host, Instant now) =>
        ImmutableSortedDictionary
            .Create<string, string>(StringComparer.Ordinal)
            .Add(SourceIp, host)
            .Add("aws:currenttime", $"{now.Seconds}")
            .Add("aws:epochtime", $"{now.Seconds}");

    /// <exception cref="EosException">The operator or key is unknown, or a value has the wrong type.</exception>
    public static PolicyCondition Parse(string name, string key, ImmutableArray<string> values)
    {
        var slash = key.IndexOf('/') is >= 0 and var at ? at : key.Length;
        key = key[..slash].ToLowerInvariant() + key[slash..];
        if (
            !CommonKeys.Contains(key)
            && !S3OnlyKeys.Contains(key)
            && !new[] { ExistingTag, RequestTag, Header }.Any(start => key.StartsWith(start, StringComparison.Ordinal))
        )
            throw PolicyParser.Malformed($"the condition key '{key}' is not supported");

        // Every key has one value, so a set operator only affects requests that lack the key.
        var plain = name.Replace("ForAnyValue:", "").Replace("ForAllValues:", "").Replace("IfExists", "");
        var test = new PolicyCondition(plain.Replace("Not", ""), key, values)
        {
            IsNegated = plain.Contains("Not", StringComparison.Ordinal),
            Name = name,
        };
        return values.FirstOrDefault(value => test.Compare(value, "") is null) is { } wrong
            ? throw PolicyParser.Malformed($"the operator '{name}' is unknown or does not accept the value '{wrong}'")
            : test;
    }

    /// <summary>Whether requests of other protocols than S3 can meet the condition.</summary>
    public bool AppliesToAllProtocols => CommonKeys.Contains(Key);

    public bool IsMetBy(PolicyRequest request)
    {
        if (request.IsForeign && !AppliesToAllProtocols)
            return false;
        if (!request.Context.TryGetValue(Key, out var actual))
            return IsMetWithoutKey;
        return Operator == "Null"
            ? !Values.All(bool.Parse)
            : Values.Any(value => Compare(PolicyPattern.Expand(value, request.Context), actual) == true) != IsNegated;
    }

    private static decimal? NumberOf(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static decimal? SecondsOf(string text) =>
        NumberOf(text)
        ?? (
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time.ToUnixTimeSeconds()
                : null
        );

    private static bool? CompareNumbers(string relation, decimal? wanted, decimal? actual) =>
        wanted is null
            ? null
            : relation switch
            {
                "Equals" => actual == wanted,
                "LessThan" => actual < wanted,
                "LessThanEquals" => actual <= wanted,
                "GreaterThan" => actual > wanted,
                "GreaterThanEquals" => actual >= wanted,
                _ => null,
            };

    private static bool? IsInNetwork(string wanted, string actual) =>
        NetworkText.Parse(wanted) is { } network
            ? IPAddress.TryParse(actual, out var address) && network.Contains(address)
            : null;

    /// <summary>Checks whether a value names one user or one site's network, unlike <c>*</c> or 0.0.0.0/0.</summary>
    private bool IsSpecific(string value) =>
        Operator switch
        {
            "IpAddress" => NetworkText.Parse(value) is { } network
                && network.PrefixLength >= MinPrefixOf(network.BaseAddress),
            "StringEquals" or "StringEqualsIgnoreCase" or "StringLike" or "NumericEquals" => !value
                .AsSpan()
                .ContainsAny("*?{"),
            _ => false,
        };

    private static int MinPrefixOf(IPAddress network) =>
        network switch
        {
            { AddressFamily: AddressFamily.InterNetwork } => 8,
            { IsIPv6UniqueLocal: true } => 7,
            _ => 32,
        };

    /// <summary>Applies the operator. Returns null if it is unknown or the policy value has the wrong type.</summary>
    private bool? Compare(string wanted, string actual) =>
        Operator switch
        {
            "StringEquals" => actual == PolicyPattern.Unescape(wanted),
            "StringEqualsIgnoreCase" => actual.Equals(
                PolicyPattern.Unescape(wanted),
                StringComparison.OrdinalIgnoreCase
            ),
            "StringLike" => PolicyPattern.IsMatch(wanted, actual),
            "Bool" or "Null" => bool.TryParse(wanted, out _)
                ? actual.Equals(wanted, StringComparison.OrdinalIgnoreCase)
                : null,
            "IpAddress" => IsInNetwork(wanted, actual),
            _ when Operator.StartsWith("Numeric", StringComparison.Ordinal) => CompareNumbers(
                Operator["Numeric".Length..],
                NumberOf(wanted),
                NumberOf(actual)
            ),
            _ when Operator.StartsWith("Date", StringComparison.Ordinal) => CompareNumbers(
                Operator["Date".Length..],
                SecondsOf(wanted),
                SecondsOf(actual)
            ),
            _ => null,
        };
}
