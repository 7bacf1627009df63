complete -c eos -a '(eos --complete (commandline -cp))'
