using System.Globalization;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>The words behind `up`, `status`, `down`, `restore`, `mount` or `demo`.</summary>
internal sealed class OwnOptions
{
    private readonly Dictionary<string, string> _values = [];
    private readonly string _command;

    /// <param name="known">The options that the command has; those with a value end in `=`.</param>
    /// <param name="mostPlain">Words that are no options.</param>
    /// <exception cref="EosException">EINVAL.</exception>
    public OwnOptions(Home home, string command, IReadOnlyList<string> words, int mostPlain, params string[] known)
    {
        _command = command;
        for (var i = 0; i < words.Count; i++)
        {
            var word = words[i];
            if (known.Contains($"{word}="))
                _values[word] =
                    ++i < words.Count && words[i].Length > 0 ? words[i] : throw Invalid($"{word} needs a value");
            else if (known.Contains(word) && !word.EndsWith('='))
                _values[word] = "";
            else if (!word.StartsWith('-') && Plain.Count < mostPlain)
                Plain.Add(word);
            else
                throw Invalid($"unknown option '{word}'; see {home.Command} {command} --help");
        }
    }

    public List<string> Plain { get; } = [];

    /// <summary>Null: it is not given.</summary>
    public string? this[string option] => _values.GetValueOrDefault(option);

    /// <summary>The folder of `--data`, from the root; null: it is not given.</summary>
    public string? Data =>
        this["--data"] is { } data ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(data)) : null;

    /// <summary>Null: it is not given.</summary>
    public int? Count(string option) =>
        this[option] is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number is >= 1 and <= 99
            ? number
        : throw Invalid($"{option} is a number from 1 to 99, not '{text}'");

    public EosException Invalid(string text) => new(Errno.Invalid, $"{_command}: {text}");
}
