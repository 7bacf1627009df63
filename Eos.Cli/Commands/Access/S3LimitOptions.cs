using System.CommandLine;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The options that narrow an access key or the sessions of a trust rule.</summary>
internal sealed class S3LimitOptions
{
    private readonly Option<string> _bucket,
        _prefix,
        _policyFile,
        _policyText;
    private readonly Option<bool> _readOnly,
        _writeOnly;

    /// <summary>Adds the options to a command.</summary>
    /// <param name="subject">What the help calls the limited credential.</param>
    public S3LimitOptions(Command command, string subject)
    {
        _bucket = Value("--bucket", $"Limit {subject} to this bucket.");
        _prefix = Value("--prefix", $"Limit {subject} to this prefix in the bucket.");
        _readOnly = Flag("--read-only", $"Make {subject} read-only.");
        _writeOnly = Flag("--write-only", $"Limit {subject} to uploads.");
        _policyFile = Value("--policy", $"Limit {subject} by a policy in AWS's language.", "file");
        _policyText = Value("--policy-text", "The policy itself, instead of its file.", "json");
        foreach (var option in (Option[])[_bucket, _prefix, _readOnly, _writeOnly, _policyFile, _policyText])
            command.Options.Add(option);
    }

    /// <summary>Returns the options of the request. The value of one that was not given is null.</summary>
    public (string Key, string? Value)[] Read(ParseResult parsed)
    {
        var (file, text) = (parsed.GetValue(_policyFile), parsed.GetValue(_policyText));
        if (file is not null && text is not null)
            throw new EosException(Errno.Invalid, "--policy and --policy-text are mutually exclusive");
        if (file is "")
            throw new EosException(Errno.Invalid, "--policy needs the name of a file");
        return
        [
            ("bucket", parsed.GetValue(_bucket)),
            ("prefix", parsed.GetValue(_prefix)),
            ("read-only", parsed.GetValue(_readOnly) ? "" : null),
            ("write-only", parsed.GetValue(_writeOnly) ? "" : null),
            ("policy", file is null ? text : File.ReadAllText(file)),
        ];
    }
}
