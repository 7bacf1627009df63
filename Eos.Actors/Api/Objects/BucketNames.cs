using System.Net;

namespace Eos.Api;

/// <summary>Validates the names of new buckets.</summary>
internal static class BucketNames
{
    public const string Rule = "a bucket name must be a DNS name of 3 to 63 lowercase letters, digits, dashes and dots";

    public static bool IsValid(string name) =>
        name.Length is >= 3 and <= 63
        && name.Split('.')
            .All(label =>
                label is [not '-', ..] and [.., not '-']
                && label.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            )
        && !(name.Count(c => c == '.') == 3 && IPAddress.TryParse(name, out _));
}
