using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Encodes an object's part sizes as an attribute: <c>SIZE*COUNT</c> for each run of equal sizes.</summary>
internal static class PartSizes
{
    public const int MaxParts = UploadNames.MaxParts;

    public static string Text(IEnumerable<long> sizes)
    {
        var runs = new List<(long Size, int Count)>();
        foreach (var size in sizes)
        {
            if (runs is [.., var last] && last.Size == size)
                runs[^1] = (size, last.Count + 1);
            else
                runs.Add((size, 1));
        }

        return string.Join(',', runs.Select(run => run.Count == 1 ? $"{run.Size}" : $"{run.Size}*{run.Count}"));
    }

    /// <summary>Returns the part sizes, or an empty list if the object is not from a multipart upload.</summary>
    public static List<long> Of(FileRecord file)
    {
        var sizes = new List<long>();
        foreach (
            var run in file
                .Attributes.GetValueOrDefault(ObjectAttributes.Parts, "")
                .Split(',')
                .Select(run => run.Split('*'))
        )
        {
            if (
                !Digits.TryParse(run[0], out long size)
                || !ushort.TryParse(run is [_, var times] ? times : "1", CultureInfo.InvariantCulture, out var count)
                || sizes.Count + count > MaxParts
            )
                return [];
            sizes.AddRange(Enumerable.Repeat(size, count));
        }

        return sizes.Sum(size => (decimal)size) == file.Content.Size ? sizes : [];
    }
}
